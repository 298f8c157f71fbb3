// Command image writes a multi-platform container image that contains only kraftctl, the
// public certificate authorities and the licenses. The output is a tar archive of an OCI image layout.
// No container runtime is needed.
//
// Each argument names an architecture and the Linux binary for it:
//
//	image -out kraftctl-image.tar -version 1.2.3 amd64=dist/kraftctl_linux_amd64 arm64=dist/kraftctl_linux_arm64
package main

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"encoding/pem"
	"flag"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/crypto/x509roots/fallback/bundle"
)

func main() {
	log.SetFlags(0)
	out := flag.String("out", "kraftctl-image.tar", "the archive to write")
	version := flag.String("version", "dev", "the version of kraftctl")
	var licenses []file
	flag.Func("license", "a `file` to copy to the root directory of the image (repeatable)", func(path string) error {
		data, err := os.ReadFile(path)
		licenses = append(licenses, file{name: filepath.Base(path), data: data})
		return err
	})
	flag.Parse()

	archive, err := buildArchive(*version, flag.Args(), licenses)
	if err != nil {
		log.Fatal(err)
	}
	if err := os.WriteFile(*out, archive, 0o644); err != nil {
		log.Fatal(err)
	}
}

// Media types from the OCI image specification.
const (
	indexMediaType    = "application/vnd.oci.image.index.v1+json"
	manifestMediaType = "application/vnd.oci.image.manifest.v1+json"
	configMediaType   = "application/vnd.oci.image.config.v1+json"
	layerMediaType    = "application/vnd.oci.image.layer.v1.tar"
)

// imageUser is the user and group of Kafka's own images. Kafka must be able to write to
// the directories that kraftctl formats.
const imageUser = "1000:1000"

// object is a JSON object.
type object = map[string]any

// file is an entry of a tar archive.
type file struct {
	name         string
	data         []byte
	isExecutable bool
}

// layout is an OCI image layout: blobs that are named after their digests, and an index.
// A descriptor is the JSON object with which one part of the layout refers to a blob.
type layout struct {
	files []file
}

// buildArchive returns the image, tagged with version. Each element of binaries has the
// form ARCHITECTURE=PATH.
func buildArchive(version string, binaries []string, licenses []file) ([]byte, error) {
	var image layout
	var manifests []object
	for _, arg := range binaries {
		// Without "=", path is empty and ReadFile fails.
		arch, path, _ := strings.Cut(arg, "=")
		binary, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		manifest, err := image.addPlatform(arch, binary, licenses)
		if err != nil {
			return nil, err
		}
		manifests = append(manifests, manifest)
	}

	// The tag refers to a nested index, so that one name covers all platforms.
	index := image.addBlob(indexMediaType, mustMarshal(object{
		"schemaVersion": 2,
		"mediaType":     indexMediaType,
		"manifests":     manifests,
	}))
	index["annotations"] = object{"org.opencontainers.image.ref.name": version}

	image.addFile("index.json", mustMarshal(object{"schemaVersion": 2, "manifests": []object{index}}))
	image.addFile("oci-layout", mustMarshal(object{"imageLayoutVersion": "1.0.0"}))
	return tarFiles(image.files...)
}

// temporaryDir is the only writable directory in the image. Large metadata logs and archives need it.
const temporaryDir = "tmp/"

// authorityFiles returns the certificate authorities that Mozilla trusts, where Go looks for them. A TLS
// connection without a truststore needs them, as to a hosted cluster or an identity provider.
func authorityFiles() []file {
	var certificates []byte
	for root := range bundle.Roots() {
		if root.Constraint == nil { // a PEM file cannot express the constraint
			block := &pem.Block{Type: "CERTIFICATE", Bytes: root.Certificate}
			certificates = append(certificates, pem.EncodeToMemory(block)...)
		}
	}
	return []file{
		{name: "etc/"},
		{name: "etc/ssl/"},
		{name: "etc/ssl/certs/"},
		{name: "etc/ssl/certs/ca-certificates.crt", data: certificates},
	}
}

// addPlatform adds the image for one architecture, and returns its manifest's descriptor.
func (l *layout) addPlatform(arch string, binary []byte, licenses []file) (object, error) {
	program := file{name: "kraftctl", data: binary, isExecutable: true}
	tmp := file{name: temporaryDir}
	layerData, err := tarFiles(slices.Concat([]file{program, tmp}, authorityFiles(), licenses)...)
	if err != nil {
		return nil, err
	}

	// The layer is not compressed, so its diff ID is the same as its digest.
	config := l.addBlob(configMediaType, mustMarshal(object{
		"os":           "linux",
		"architecture": arch,
		"config":       object{"Entrypoint": []string{"/kraftctl"}, "User": imageUser},
		"rootfs":       object{"type": "layers", "diff_ids": []string{"sha256:" + sha256Hex(layerData)}},
	}))
	layer := l.addBlob(layerMediaType, layerData)

	manifest := l.addBlob(manifestMediaType, mustMarshal(object{
		"schemaVersion": 2,
		"mediaType":     manifestMediaType,
		"config":        config,
		"layers":        []object{layer},
	}))
	manifest["platform"] = object{"os": "linux", "architecture": arch}
	return manifest, nil
}

// addBlob adds data as a blob and returns its descriptor.
func (l *layout) addBlob(mediaType string, data []byte) object {
	digest := sha256Hex(data)
	l.addFile("blobs/sha256/"+digest, data)
	return object{"mediaType": mediaType, "digest": "sha256:" + digest, "size": len(data)}
}

func (l *layout) addFile(name string, data []byte) {
	l.files = append(l.files, file{name: name, data: data})
}

func sha256Hex(data []byte) string {
	return fmt.Sprintf("%x", sha256.Sum256(data))
}

func mustMarshal(value object) []byte {
	data, err := json.Marshal(value)
	if err != nil {
		panic(err) // the objects contain only strings, numbers, slices and other objects
	}
	return data
}

// tarFiles returns a tar archive whose files every user can read.
func tarFiles(files ...file) ([]byte, error) {
	var out bytes.Buffer
	w := tar.NewWriter(&out)
	for _, f := range files {
		header := &tar.Header{Name: f.name, Mode: 0o644, Size: int64(len(f.data))}
		if f.isExecutable {
			header.Mode = 0o755
		}
		if strings.HasSuffix(f.name, "/") {
			header.Typeflag = tar.TypeDir
			header.Mode = 0o755
		}
		if f.name == temporaryDir {
			header.Mode = 0o1777
		}
		if err := w.WriteHeader(header); err != nil {
			return nil, err
		}
		if _, err := w.Write(f.data); err != nil {
			return nil, err
		}
	}
	if err := w.Close(); err != nil {
		return nil, err
	}
	return out.Bytes(), nil
}
