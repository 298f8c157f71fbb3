package copies

import (
	"path"

	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// ValidLog returns a log that consists only of the undamaged batches in c.Run and the
// snapshots that belong to them. It reads from the files of c.Log, without copying them.
// c.Prefix must not be nil.
func (c *Copy) ValidLog() (*metalog.Log, error) {
	files := map[string]inputfs.Content{}
	addFile := func(name string, piece Piece) {
		files[path.Join(metalog.PartitionDir, name)] = inputfs.Content{
			R:    pieceReader{log: c.Log, piece: piece},
			Size: piece.To - piece.From,
		}
	}

	for _, snapshot := range c.Prefix.Snapshots {
		info, err := c.Log.Stat(snapshot.Base)
		if err != nil {
			return nil, err
		}
		wholeFile := Piece{Segment: snapshot, To: info.Size()}
		addFile(snapshot.Base, wholeFile)
	}
	for _, piece := range c.Pieces {
		addFile(metalog.SegmentName(piece.Base), piece)
	}
	return metalog.OpenLog(inputfs.Files(files), metalog.PartitionDir, c.Log.Path(""))
}

// A pieceReader reads a piece of a log file. It opens the file for each read, so it does
// not need to be closed.
type pieceReader struct {
	log   *metalog.Log
	piece Piece
}

// ReadAt implements [io.ReaderAt]. The position is relative to the start of the piece.
func (r pieceReader) ReadAt(buf []byte, position int64) (int, error) {
	file, err := r.log.Open(r.piece.Segment)
	if err != nil {
		return 0, err
	}
	defer file.Close()

	return file.ReadAt(buf, r.piece.From+position)
}
