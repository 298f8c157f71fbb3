"""Writes operator.pom and kafka.pom: strimzi_poms.py WORK_DIRECTORY STRIMZI_VERSION KAFKA_VERSION

WORK_DIRECTORY/src has Strimzi's source. Maven Central has Strimzi's API, but not its operator. These
POMs only fetch the libraries for the two images, in the versions that Strimzi's own POMs name.
"""

import pathlib
import re
import sys
import xml.etree.ElementTree as ElementTree

WORK = pathlib.Path(sys.argv[1])
STRIMZI_VERSION = sys.argv[2]
KAFKA_VERSION = sys.argv[3]
SOURCE = WORK / "src"

OPERATOR_MODULES = ["config-model", "certificate-issuer", "operator-common", "cluster-operator"]
PUBLISHED_MODULES = ["api", "crd-annotations"]


def write_pom(name, identity, dependencies):
    (WORK / f"{name}.pom").write_text(
        f"<project><modelVersion>4.0.0</modelVersion>{identity}<artifactId>{name}</artifactId>"
        f"<packaging>pom</packaging><dependencies>{''.join(dependencies)}</dependencies></project>"
    )


def operator_dependencies():
    """Returns the dependency elements of the operator's modules, without duplicates."""
    ElementTree.register_namespace("", "http://maven.apache.org/POM/4.0.0")
    elements = {}
    for module in OPERATOR_MODULES:
        for element in ElementTree.parse(SOURCE / module / "pom.xml").findall("{*}dependencies/{*}dependency"):
            name = element.findtext("{*}artifactId")
            is_for_tests = element.findtext("{*}scope") == "test" or re.search("junit|hamcrest|mockito", name)
            is_compiled = element.findtext("{*}groupId") == "io.strimzi" and name not in PUBLISHED_MODULES
            if not is_for_tests and not is_compiled:
                text = ElementTree.tostring(element, encoding="unicode")
                elements[name, element.findtext("{*}classifier")] = re.sub(" xmlns=[^>]*", "", text)
    return elements.values()


def kafka_dependencies():
    """Returns the dependency elements for Kafka, and for the libraries that Strimzi adds to it."""
    release_line = KAFKA_VERSION.rsplit(".", 1)[0] + ".x"
    additions = (SOURCE / "docker-images/artifacts/kafka-thirdparty-libs" / release_line / "pom.xml").read_text()

    def version_of(name):
        return re.search(f"<{name}.version>(.*?)<", additions)[1]

    provider = "kafka-kubernetes-config-provider"
    artifacts = [
        ("org.apache.kafka", "kafka_2.13", KAFKA_VERSION),
        ("org.apache.kafka", "kafka-tools", KAFKA_VERSION),
        ("org.apache.logging.log4j", "log4j-slf4j-impl", version_of("log4j")),
        ("io.strimzi", provider, version_of(provider)),
    ]
    return [
        f"<dependency><groupId>{group}</groupId><artifactId>{name}</artifactId>"
        f"<version>{version}</version></dependency>"
        for group, name, version in artifacts
    ]


parent = (
    "<parent><groupId>io.strimzi</groupId><artifactId>strimzi</artifactId>"
    f"<version>{STRIMZI_VERSION}</version><relativePath>src</relativePath></parent>"
)
write_pom("operator", parent, operator_dependencies())
write_pom("kafka", "<groupId>local</groupId><version>1</version>", kafka_dependencies())
