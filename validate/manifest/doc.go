// Package manifest finds Kafka nodes in deployment files and derives the server.properties
// that each node would run with.
//
// It reads Compose files, Kubernetes workloads and ConfigMaps, the Kafka and KafkaNodePool
// resources of Strimzi, and the output of "docker inspect".
//
// # Data flow
//
// [Read] takes all files at once, because they may refer to each other:
//
//  1. Each YAML or JSON file is parsed into a tree that records the position of every value.
//  2. A reader for each format turns the trees into containers, which have an image,
//     environment variables, a command and mounts.
//  3. The container's command is interpreted to see whether and how it starts Kafka.
//  4. The variables and a mounted file become properties, as in the image's start script.
//
// The outcome is a [Node]. It holds the properties text and, for each line of that text,
// the position in the YAML file or env_file that the line came from. Problems of the
// container itself, such as a health check that cannot succeed, are in [Node.Faults].
// Package validate checks the properties and reports the faults.
//
// A value that is not in the files, such as the value of a Secret, is never guessed. The
// key is marked as unknown or the node is left out, and the [Result] gives the reason.
//
// A [Launcher] applies step 4 to the actual environment of a container.
//
// # Sources
//
// The behavior of the images follows their start scripts: KafkaDockerWrapper of
// apache/kafka (KIP-975), the templates of confluentinc/kafka-images, and libkafka.sh of
// bitnami/containers. Variable interpolation follows the Compose specification.
package manifest
