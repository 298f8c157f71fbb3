package preflight

import (
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// CheckAndLoad is like [Check], but also returns the state at the end of the log, as [image.Load]
// does. It reads the log once for both purposes.
//
// The state is nil if a record is corrupt or missing, or if the release and image.Load
// start loading from different files.
func CheckAndLoad(log *metalog.Log, opts Options) (*Report, *image.Image, error) {
	c := newChecker(log, opts)
	if !c.isDataDirectory() && c.startsLikeImageLoad() {
		c.builder = image.NewBuilder(image.Options{})
	}

	report, err := c.run(opts)
	if err != nil {
		return nil, nil, err
	}
	if c.builder == nil || c.loaded.damaged {
		return report, nil, nil
	}
	c.builder.Finish()
	return report, c.builder.Image(), nil
}

// startsLikeImageLoad reports whether the release and [image.Load] replay the same records
// of an intact log. It returns false if either starting point cannot be determined.
func (c *checker) startsLikeImageLoad() bool {
	kafkaStart, err := c.visibleLog().Start(wholeLog)
	if err != nil || kafkaStart.Unknown {
		return false
	}
	imageStart, err := c.log.Start(metalog.Span{From: metalog.End, To: metalog.End, Unchecked: true})
	if err != nil {
		return false
	}
	return imageStart.Offset == kafkaStart.Offset && imageStart.Snapshot == kafkaStart.Snapshot
}

// spanToScan returns [wholeLog], set up to decode as few partition records as possible.
func (c *checker) spanToScan() metalog.Span {
	span := wholeLog
	if c.builder == nil {
		span.Skip = c.loaded.skipPartition
		return span
	}

	// The builder needs every record, so partition records cannot be skipped.
	span.Consume = func(r *metalog.Record, value []byte) bool {
		if !c.loaded.isSupportedPartition(value) || !c.builder.Consume(r, value) {
			return false
		}
		c.loaded.advanceTo(r)
		c.loaded.records++
		return true
	}
	return span
}
