# shellcheck shell=bash disable=SC2154
# Builds the images of the test cluster from local files, so that the tests need no public registry.
# cluster.sh sources this file and sets $dir and $here.

# serve_directory NAME ROOT CONFIG serves a directory as an image. CONFIG is the OCI runtime configuration.
serve_directory() {
  tar --directory "$2" --numeric-owner --create . | python3 "$here/registry.py" build "$dir/registry" "$1" "$3"
}

# add_busybox ROOT adds a shell and the usual commands to an image.
add_busybox() {
  local root=$1 applet
  mkdir -p "$root"/{bin,etc,tmp}
  chmod 755 "$root"
  chmod 1777 "$root/tmp"
  cp "$dir/debian/bin/busybox" "$root/bin/" 2>/dev/null || cp "$dir/debian/usr/bin/busybox" "$root/bin/"
  for applet in $("$root/bin/busybox" --list); do
    [ "$applet" = busybox ] || ln -s busybox "$root/bin/$applet"
  done
}

build_system_images() {
  local root
  root=$(mktemp -d -p "$dir")
  add_busybox "$root"
  serve_directory docker.io/library/busybox:latest "$root" '{"Cmd": ["sh"], "Env": ["PATH=/bin"]}'
  serve_directory registry.k8s.io/pause:local "$root" \
    '{"User": "65535:65535", "Entrypoint": ["/bin/sh", "-c", "trap exit TERM INT; sleep 9999999 & wait"]}'
  rm -r "$root"
}

# add_java ROOT copies the Java runtime on the PATH, and the system libraries that it needs.
add_java() {
  local root=$1 java_home library
  java_home=$(java -XshowSettings:properties -version 2>&1 | sed -n 's/^ *java.home = //p')
  mkdir -p "$root/opt/java"

  # Debian's runtime has links to /etc, and broken links to packages that are not installed.
  (cd "$java_home" && find -L bin/java lib conf release -type f ! -name src.zip ! -name ct.sym \
    -exec cp --dereference --parents --target-directory "$root/opt/java" {} +)

  for library in $(ldd "$java_home/bin/java" "$java_home"/lib/{server/libjvm,libnet,libnio,libzip}.so |
    grep -v "$java_home" | grep -o '/[^ ]*\.so[^ ]*' | sort -u); do
    cp --dereference --parents "$library" "$root"
  done
}

# add_kafka_jars ROOT VERSION copies the released jars from Maven Central.
add_kafka_jars() {
  local libs=$1/opt/kafka/libs log4j_version
  local maven=(mvn --quiet --batch-mode --file "$here/../../pom/pom.xml" "-DoutputDirectory=$libs")
  "${maven[@]}" "-Dkafka.version=$2" --activate-profiles tools dependency:copy-dependencies

  # Kafka's distribution includes this bridge from SLF4J to Log4j, but its Maven artifacts do not depend on it.
  log4j_version=$(basename "$libs"/log4j-core-*.jar .jar)
  "${maven[@]}" "-Dartifact=org.apache.logging.log4j:log4j-slf4j-impl:${log4j_version#log4j-core-}" dependency:copy
}

# build_kafka_image VERSION builds a stand-in for apache/kafka. It has the released jars, and the user and
# the VOLUME declarations of the official image. Its scripts are our own, and they do not convert KAFKA_
# variables to settings.
build_kafka_image() {
  local version=$1 root tool
  root=$(mktemp -d -p "$dir")
  mkdir -p "$root"/{opt/kafka/bin,var/lib/kafka/data,etc/kafka/secrets,mnt/shared/config}
  add_busybox "$root"
  add_java "$root"
  add_kafka_jars "$root" "$version"
  cp "$here/kafka-server-start.sh" "$root/opt/kafka/bin/"
  for tool in kafka-cluster.sh kafka-leader-election.sh kafka-reassign-partitions.sh kafka-topics.sh; do
    cp "$here/kafka-tool.sh" "$root/opt/kafka/bin/$tool"
  done
  printf '%s\n' root:x:0:0::/:/bin/sh appuser:x:1000:1000::/tmp:/bin/sh >"$root/etc/passwd"
  printf '%s\n' root:x:0: appuser:x:1000: >"$root/etc/group"

  chmod -R a+rX "$root"
  chown -R 1000:1000 "$root/opt/kafka" "$root/mnt/shared/config"
  chown -R 1000:0 "$root/var/lib/kafka" "$root/etc/kafka"
  chmod -R ug+w "$root/var/lib/kafka" "$root/etc/kafka"

  serve_directory "docker.io/apache/kafka:$version" "$root" '{
    "User": "appuser",
    "Env": ["PATH=/opt/java/bin:/usr/local/bin:/usr/bin:/bin"],
    "Volumes": {"/etc/kafka/secrets": {}, "/var/lib/kafka/data": {}, "/mnt/shared/config": {}}
  }'
  rm -r "$root"
}
