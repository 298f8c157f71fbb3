package preflight

import (
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// CheckAndLoad is like [Check], but also returns the state at the end of the log, as [image.Load]
// does. It reads the log once for both purposes.
//
// The state is nil if a record is corrupt or missing, or if the Kafka version starts loading
// from another file than image.Load does.
func CheckAndLoad(log *metalog.Log, opts Options) (*Report, *image.Image, error) {
	c := newChecker(log, opts)
	if !c.isDataDirectory() && c.startsLikeImageLoad() {
		c.builder = image.NewBuilder(image.Options{})
	}

	report, err := c.check(opts)
	if err != nil || c.builder == nil || c.loaded.damaged {
		return report, nil, err
	}
	c.builder.Finish()
	return report, c.builder.Image(), nil
}

// startsLikeImageLoad reports whether the Kafka version and [image.Load] replay the same
// records of an intact log.
func (c *checker) startsLikeImageLoad() bool {
	kafka, err := c.visibleLog().Start(wholeLog)
	if err != nil || kafka.Unknown {
		return false
	}
	own, err := c.log.Start(metalog.Span{From: metalog.End, To: metalog.End, Unchecked: true})
	return err == nil && own.Offset == kafka.Offset && own.Snapshot == kafka.Snapshot
}

// spanToScan returns [wholeLog], set up to decode as few partition records as possible.
func (c *checker) spanToScan() metalog.Span {
	span := wholeLog
	if c.builder == nil {
		span.Skip = c.loaded.skipPartition
		return span
	}

	span.LeaveEncoded = func(value []byte) bool {
		return c.loaded.isSupportedPartition(value) && c.builder.IsRepeatedPartition(value)
	}
	return span
}
