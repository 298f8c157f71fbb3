package export

import (
	"bufio"
	"bytes"
	"cmp"
	"io"
	"slices"
	"strconv"

	"github.com/kraftctl/kraftctl/internal/encode"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// APIVersion identifies the schema of the YAML and JSON documents. It changes when a
// reader of the old schema would misinterpret the new one.
const APIVersion = "kraftctl/v1"

// outputBufferSize is the size of the buffer for all output formats, in bytes.
const outputBufferSize = 64 << 10

// Kind is the type of an exported object.
type Kind string

// The kinds of exported objects.
const (
	KindExport Kind = "Export" // the first document, which describes the source
	KindTopic  Kind = "Topic"
	KindConfig Kind = "Config"
	KindQuota  Kind = "Quota"
	KindUser   Kind = "User"
	KindToken  Kind = "DelegationToken"
	KindACL    Kind = "ACL"
)

// Options control an export.
type Options struct {
	Kinds  []Kind   // kinds to export; their order does not affect the output
	Topics []string // topics to export, which must exist in the image; nil means all

	// ShowSecrets includes SCRAM keys and sensitive configuration values.
	ShowSecrets bool

	Origin string // human-readable source of the image
	Tool   string // name and version of the exporting program, such as "kraftctl 1.2"

	// DamagedParts is the number of unreadable or inconsistent parts of the metadata log. If it
	// is not zero, the export is marked as incomplete.
	DamagedParts int
	// HasNoRecords is true for the log of a node that has never run, whose export is incomplete too.
	HasNoRecords bool

	// The remaining fields apply only to [WriteCommands].

	Release         release.Release // version of the Kafka tools that run the script
	Bootstrap       string          // value of --bootstrap-server; empty means $BOOTSTRAP_SERVER
	CommandConfig   string          // value of --command-config; empty omits the flag
	IncludeInternal bool            // also create internal topics, such as __consumer_offsets
	FactorOnly      bool            // keep the replication factor, but not the replica assignment
}

// WriteYAML writes the objects of img as a stream of YAML documents. It returns the first
// encoding or write error.
func WriteYAML(out io.Writer, img *image.Image, opts Options) error {
	format := documentFormat{
		encode:    new(encode.YAMLEncoder).Encode,
		separator: "\n---\n",
		suffix:    "\n",
	}
	if !opts.IsComplete() {
		format.prefix = opts.incompleteComment()
	}
	return format.write(out, img, &opts)
}

// WriteJSON writes the objects of img as one JSON object of kind List. Each item is on its
// own line and has the same schema as a document from [WriteYAML]. WriteJSON returns the
// first encoding or write error.
func WriteJSON(out io.Writer, img *image.Image, opts Options) error {
	format := documentFormat{
		encode:    func(w io.Writer, document any) error { return encode.JSON(w, "").Encode(document) },
		prefix:    `{"apiVersion":"` + APIVersion + `","kind":"List","items":[` + "\n",
		separator: ",\n",
		suffix:    "\n]}\n",
	}
	return format.write(out, img, &opts)
}

// documentFormat describes how a sequence of documents is encoded and delimited.
type documentFormat struct {
	encode    func(out io.Writer, document any) error // writes one document and a newline
	prefix    string                                  // before the first document
	separator string                                  // between documents
	suffix    string                                  // after the last document
}

// write writes the document that describes the source, and then the selected objects. It
// returns the first encoding error, or else the first write error.
func (f documentFormat) write(out io.Writer, img *image.Image, opts *Options) error {
	w := bufio.NewWriterSize(out, outputBufferSize) // keeps the first write error for Flush
	var encoded bytes.Buffer
	var encodeErr error
	writeDocument := func(delimiter string, document any) {
		encoded.Reset()
		encodeErr = cmp.Or(encodeErr, f.encode(&encoded, document))
		_, _ = w.WriteString(delimiter)
		_, _ = w.Write(bytes.TrimSuffix(encoded.Bytes(), []byte("\n")))
	}

	writeDocument(f.prefix, newOrigin(img, opts))
	for _, section := range sections {
		if slices.Contains(opts.Kinds, section.kind) {
			section.visit(img, opts, func(obj object) { writeDocument(f.separator, obj) })
		}
	}
	_, _ = w.WriteString(f.suffix)
	return cmp.Or(encodeErr, w.Flush())
}

// IsComplete reports whether the metadata log has records, and no damaged parts.
func (o *Options) IsComplete() bool { return o.DamagedParts == 0 && !o.HasNoRecords }

// incompleteComment returns the warning at the top of a YAML file or script that is not complete.
func (o *Options) incompleteComment() string {
	problem := strconv.Itoa(o.DamagedParts) + " parts of the metadata log are unreadable or inconsistent"
	switch o.DamagedParts {
	case 0:
		problem = "the metadata log has no records"
	case 1:
		problem = "part of the metadata log is unreadable or inconsistent"
	}
	return "# INCOMPLETE: " + problem + ", so exported objects may be missing or stale.\n"
}
