package main

import (
	"archive/tar"
	"bytes"
	"crypto/x509"
	"io"
	"strings"
	"testing"
)

func TestLayerHasCertificateAuthorities(t *testing.T) {
	var image layout
	if _, err := image.addPlatform("amd64", []byte("program"), nil); err != nil {
		t.Fatal(err)
	}

	layer := tar.NewReader(bytes.NewReader(image.files[1].data)) // the configuration comes first
	for {
		header, err := layer.Next()
		if err != nil {
			t.Fatalf("the layer has no ca-certificates.crt: %v", err)
		}
		if header.Name == "etc/ssl/certs/ca-certificates.crt" {
			break
		}
		if strings.HasSuffix(header.Name, "/") && header.Mode&0o005 != 0o005 {
			t.Errorf("the image's user cannot enter %s, whose mode is %o", header.Name, header.Mode)
		}
	}
	if roots, err := io.ReadAll(layer); err != nil || !x509.NewCertPool().AppendCertsFromPEM(roots) {
		t.Errorf("ca-certificates.crt has no certificate (error: %v)", err)
	}
}
