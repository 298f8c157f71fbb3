# shellcheck shell=bash disable=SC2154
# Builds stand-ins for Strimzi's operator and Kafka images from a clone of strimzi/strimzi-kafka-operator.
# cluster.sh sources this file after images.sh, and sets $dir and $here.
#
# The operator, the Kafka agent, the start and probe scripts, and Kafka's jars are real. The base system
# and Kafka's bin folder are our own. There is no entity operator, Cruise Control or exporter.
# The Java on the PATH must be a JDK, version 21 or later.

# strimzi_cluster_test.go deploys these versions.
readonly strimzi_version=1.2.0 strimzi_kafka_version=4.3.1
readonly small_jvm="-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData --enable-native-access=ALL-UNNAMED"
readonly strimzi_image_path=/opt/java/bin:/usr/bin:/bin

strimzi_work=$dir/strimzi
strimzi_source=$strimzi_work/src

fetch_strimzi_libraries() {
  local image
  python3 "$here/strimzi_poms.py" "$strimzi_work" "$strimzi_version" "$strimzi_kafka_version"
  for image in operator kafka; do
    mvn --quiet --batch-mode --file "$strimzi_work/$image.pom" "-DoutputDirectory=$strimzi_work/$image-libs" \
      org.apache.maven.plugins:maven-dependency-plugin:copy-dependencies
  done
}

# compile_modules OUTPUT IMAGE MODULE... compiles Strimzi's modules against the libraries of an image.
compile_modules() {
  local output=$1 image=$2 module
  shift 2
  for module in "$@"; do
    find "$strimzi_source/$module/src/main/java" -name '*.java' -printf '"%p"\n'
  done >"$strimzi_work/sources"
  javac -J-XX:+UseSerialGC -J-XX:TieredStopAtLevel=1 -nowarn -proc:none -parameters -g -d "$output" \
    -cp "$strimzi_work/$image-libs/*" "@$strimzi_work/sources"
}

compile_operator() {
  local classes=$strimzi_work/operator-classes generator=$strimzi_work/generator-classes module
  compile_modules "$classes" operator config-model certificate-issuer operator-common cluster-operator
  for module in certificate-issuer operator-common cluster-operator; do
    cp -r "$strimzi_source/$module/src/main/resources/." "$classes/"
  done
  cp "$strimzi_source/kafka-versions.yaml" "$classes/"
  echo "version=$strimzi_version" >"$classes/.properties"

  # The operator checks spec.kafka.config against a description of Kafka's settings, which is generated.
  compile_modules "$generator" kafka config-model config-model-generator
  java -cp "$generator:$strimzi_work/kafka-libs/*" io.strimzi.build.kafka.metadata.KafkaConfigModelGenerator \
    "$classes/kafka-$strimzi_kafka_version-config-model.json"

  jar --create --file "$strimzi_work/operator-libs/cluster-operator.jar" \
    --manifest <(echo "Implementation-Version: $strimzi_version") -C "$classes" .
}

compile_kafka_agent() {
  local classes=$strimzi_work/agent-classes
  compile_modules "$classes" kafka kafka-agent
  jar --create --file "$strimzi_work/kafka-libs/kafka-agent-$strimzi_version.jar" \
    --manifest <(echo "Premain-Class: io.strimzi.kafka.agent.KafkaAgent") -C "$classes" .
}

# add_gnu_programs ROOT adds the programs that Strimzi's scripts need and that busybox lacks or abridges.
add_gnu_programs() {
  local root=$1 debian=$strimzi_work/debian package programs libraries library
  (cd "$strimzi_work" && apt-get -qq -o APT::Sandbox::User=root download tini gawk libsigsegv2 libmpfr6)
  for package in "$strimzi_work"/*.deb; do
    dpkg --extract "$package" "$debian"
  done

  mapfile -t programs < <(type -P bash env grep curl openssl)
  programs+=("$debian"/usr/bin/{tini,gawk})
  mkdir -p "$root"/{usr/bin,usr/lib/ssl,lib/x86_64-linux-gnu}
  cp --dereference "${programs[@]}" "$root/usr/bin/"
  cp --dereference /usr/lib/ssl/openssl.cnf "$root/usr/lib/ssl/"

  libraries=$debian/usr/lib/x86_64-linux-gnu
  cp --archive "$libraries"/*.so* "$root/lib/x86_64-linux-gnu/"
  for library in $(LD_LIBRARY_PATH=$libraries ldd "${programs[@]}" |
    grep -o '[[:space:]]/lib[^ :]*\.so[^ :]*' | sort -u); do
    cp --dereference --parents "$library" "$root"
  done
}

# serve_operator_image ROOT adds the operator to a base system, serves the result, and removes the operator.
serve_operator_image() {
  local root=$1 home=$1/opt/strimzi
  mkdir -p "$home"/{bin,lib}
  cp "$strimzi_work"/operator-libs/*.jar "$home/lib/"
  cp "$strimzi_source/docker-images/operator/scripts/launch_java.sh" "$home/bin/"

  # Strimzi's build would fill in the class path.
  # shellcheck disable=SC2016
  sed 's|lib/io.strimzi.@.*|$(echo lib/*.jar \| tr " " :)|' \
    "$strimzi_source/cluster-operator/scripts/cluster_operator_run.sh" >"$home/bin/cluster_operator_run.sh"
  chmod -R a+rX "$root"
  chmod +x "$home"/bin/*

  serve_directory "quay.io/strimzi/operator:$strimzi_version" "$root" '{
    "User": "1001",
    "WorkingDir": "/opt/strimzi",
    "Env": ["PATH='$strimzi_image_path'", "STRIMZI_HOME=/opt/strimzi", "STRIMZI_VERSION='$strimzi_version'",
      "KUBERNETES_SERVICE_DNS_DOMAIN=cluster.local", "JAVA_OPTS=-Xmx200m '"$small_jvm"'"]
  }'
  rm -r "$home"
}

# serve_strimzi_kafka_image ROOT adds Kafka and Strimzi's scripts to a base system, and serves the result.
serve_strimzi_kafka_image() {
  local root=$1 home=$1/opt/kafka tool
  mkdir -p "$home"/{bin,libs}
  cp "$strimzi_work"/kafka-libs/*.jar "$home/libs/"
  cp "$strimzi_source"/docker-images/kafka-based/kafka/scripts/* "$home/"

  for tool in server-start=kafka.Kafka storage=kafka.tools.StorageTool configs=kafka.admin.ConfigCommand; do
    cat >"$home/bin/kafka-${tool%=*}.sh" <<END
#!/bin/sh
exec java \${KAFKA_HEAP_OPTS:--Xmx256m} $small_jvm \$KAFKA_LOG4J_OPTS \$KAFKA_OPTS \\
  -cp '/opt/kafka/libs/*' ${tool#*=} "\$@"
END
  done
  chmod -R a+rX "$root"
  chmod +x "$home"/*.sh "$home"/bin/*

  serve_directory "quay.io/strimzi/kafka:$strimzi_version-kafka-$strimzi_kafka_version" "$root" '{
    "User": "1001",
    "WorkingDir": "/opt/kafka",
    "Env": ["PATH='$strimzi_image_path'", "KAFKA_HOME=/opt/kafka", "KAFKA_VERSION='$strimzi_kafka_version'",
      "STRIMZI_VERSION='$strimzi_version'"]
  }'
}

# build_strimzi_images CLONE needs the release's tag in the clone, which may be bare.
build_strimzi_images() {
  local clone=$1 root=$strimzi_work/image
  rm -rf "$strimzi_work"
  mkdir -p "$strimzi_source"
  git -C "$clone" archive "$strimzi_version" |
    tar --directory "$strimzi_source" --extract --exclude={documentation,systemtest,helm-charts}

  fetch_strimzi_libraries
  compile_operator
  compile_kafka_agent

  add_busybox "$root"
  add_java "$root"
  add_gnu_programs "$root"
  printf '%s\n' root:x:0:0::/:/bin/sh kafka:x:1001:0::/tmp:/bin/sh >"$root/etc/passwd"
  echo root:x:0: >"$root/etc/group"

  serve_operator_image "$root"
  serve_strimzi_kafka_image "$root"
  rm -r "$strimzi_work"
}
