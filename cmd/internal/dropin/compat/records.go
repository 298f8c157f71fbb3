package compat

import (
	"bytes"
	"errors"
	"fmt"
	"strconv"

	"github.com/kraftctl/kraftctl/inspect/dump"
	"github.com/kraftctl/kraftctl/internal/wire"
	"github.com/kraftctl/kraftctl/kraft/coordinator"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// This file prints individual records for kafka-dump-log. The methods of printer append
// to p.text, and set p.err if the run must end.

// MetadataTopic is the value of [DumpLog.Topic] that selects the decoder of metadata records.
const MetadataTopic = "__cluster_metadata"

// The values of Kafka's ControlRecordType whose output depends on the Kafka version.
const (
	controlLeaderChange = 2
	controlKRaftVersion = 5
	controlKRaftVoters  = 6
)

// payloadLabel precedes the value of a record.
const payloadLabel = " payload: "

// printRecord prints the line for one record.
func (p *printer) printRecord(batch *record.Batch, rec *record.Record) {
	if !p.SkipRecordMetadata {
		p.text = dump.AppendRecordHead(p.text, batch, rec)
		if batch.Control() {
			p.printControlRecord(rec)
		}
	}

	if p.PrintData && !batch.Control() {
		p.printKeyAndValue(batch.Offset(rec), rec)
		if p.err != nil {
			return
		}
	}
	p.text = append(p.text, '\n')
}

// printControlRecord prints the type of a control record and, if the imitated Kafka version
// decodes that type, its content.
func (p *printer) printControlRecord(rec *record.Record) {
	controlType := rec.ControlType()
	isQuorumRecord := controlType == controlKRaftVersion || controlType == controlKRaftVoters
	switch {
	case controlType == controlLeaderChange && !printsLeaderChange.Contains(p.Release):
		p.text = append(p.text, " controlType: LEADER_CHANGE(2)"...)
	case isQuorumRecord && !printsVoters.Contains(p.Release):
		p.text = fmt.Appendf(p.text, " controlType: UNKNOWN(%d)", controlType)
	default:
		p.text = dump.AppendControl(p.text, rec)
	}
}

// printKeyAndValue prints the data of a record with the decoder for p.Topic, or as text.
func (p *printer) printKeyAndValue(offset int64, rec *record.Record) {
	switch {
	case p.Topic == MetadataTopic:
		p.printMetadataRecord(offset, rec)
	case p.Topic == coordinator.RemoteLogTopic:
		p.printRemoteRecord(offset, rec.Key, rec.Value)
	case p.coordinator != nil:
		p.printCoordinatorRecord(offset, rec.Key, rec.Value)
	default:
		p.printTextRecord(rec.Key, rec.Value)
	}
}

// printTextRecord prints the key and the value as strings, and omits those that are null.
func (p *printer) printTextRecord(key, value []byte) {
	if key != nil {
		p.printKeyLabel()
		p.text = metadata.AppendText(p.text, wire.AliasString(key))
	}
	if value == nil {
		return
	}

	if key != nil {
		p.text = append(p.text, payloadLabel...)
	} else {
		p.printKeylessPayloadLabel()
	}
	p.text = metadata.AppendText(p.text, wire.AliasString(value))
}

// printKeyLabel prints the text before a key, which starts the line if the record metadata
// is skipped.
func (p *printer) printKeyLabel() {
	if p.SkipRecordMetadata {
		p.text = append(p.text, '|')
	}
	p.text = append(p.text, " key: "...)
}

// printKeylessPayloadLabel prints the text before a payload that does not follow a key.
func (p *printer) printKeylessPayloadLabel() {
	if p.SkipRecordMetadata && printsBarBeforePayload.Contains(p.Release) {
		p.text = append(p.text, '|')
	}
	p.text = append(p.text, payloadLabel...)
}

// printMetadataRecord prints a metadata record as JSON, or the reason why it is unreadable.
func (p *printer) printMetadataRecord(offset int64, rec *record.Record) {
	p.printKeylessPayloadLabel()

	var err error
	if p.text, err = p.payloads.Append(p.text, rec); err != nil {
		p.text = fmt.Appendf(p.text, "Error at %d, skipping. %s", offset, describeDecodeError(err))
	}
}

// describeDecodeError returns the message for a metadata record that cannot be decoded. An
// invalid header gets the same message as in Kafka's AbstractApiMessageSerde, because it also
// occurs in valid files, such as those of another topic or Kafka version.
func describeDecodeError(err error) string {
	const previewFrameVersion = 0 // written by Kafka 2.8

	if unknown, ok := errors.AsType[*dump.UnknownTypeError](err); ok {
		return fmt.Sprintf("org.apache.kafka.common.errors.UnsupportedVersionException: Unknown metadata id %d",
			unknown.APIKey)
	}

	headerErr, isHeaderErr := errors.AsType[*metadata.HeaderError](err)
	switch {
	case !isHeaderErr:
		return err.Error()
	case headerErr.Field != "":
		return "Error while reading " + headerErr.Field
	case headerErr.Frame == previewFrameVersion:
		return "Could not deserialize metadata record with frame version 0. " +
			"Note that upgrades from the preview release of KRaft in 2.8 to newer versions are not supported."
	default:
		return fmt.Sprintf("Could not deserialize metadata record due to unknown frame version %d"+
			"(only frame version 1 is supported)", headerErr.Frame)
	}
}

// printRemoteRecord prints a record of __remote_log_metadata.
func (p *printer) printRemoteRecord(offset int64, key, value []byte) {
	p.printKeylessPayloadLabel()

	rec, err := p.coordinator.Decode(key, value)
	if err == nil {
		p.text, err = appendRemoteMetadata(p.text, rec)
	}
	if err != nil {
		p.text = fmt.Appendf(p.text, "Error at offset %d, skipping. %v", offset, err)
	}
}

// printCoordinatorRecord prints a record of a coordinator's topic, or the reason why it is
// unreadable. A record without a key ends the run.
func (p *printer) printCoordinatorRecord(offset int64, key, value []byte) {
	if key == nil {
		p.err = fmt.Errorf("%s: the record at offset %d has no key, but records of %s must have one; "+
			"choose another decoder", p.file.Path, offset, p.Topic)
		return
	}
	p.printKeyLabel()

	rec, err := p.coordinator.Decode(key, value)
	if err != nil {
		p.printCoordinatorError(offset, err)
		return
	}

	p.text = fmt.Appendf(p.text, `{"type":"%d","data":%s}`, rec.Type.Number, rec.Key)
	p.text = append(p.text, payloadLabel...)
	if rec.Value == nil { // a tombstone
		p.text = append(p.text, "<DELETE>"...)
		return
	}

	data := rec.Value
	if p.Topic == coordinator.TransactionsTopic && namesTransactionStatus.Contains(p.Release) {
		data = nameTransactionStatus(data)
	}
	p.text = fmt.Appendf(p.text, `{"version":"%d","data":%s}`, rec.Version, data)
}

// printCoordinatorError prints why the coordinator's record at offset cannot be decoded.
func (p *printer) printCoordinatorError(offset int64, err error) {
	// An UnknownError has a negative version if the type itself is unknown.
	if unknown, ok := errors.AsType[*coordinator.UnknownError](err); ok && unknown.Version < 0 {
		p.text = fmt.Appendf(p.text, "Unknown record type %d at offset %d, skipping.", unknown.Type, offset)
		return
	}
	p.text = fmt.Appendf(p.text, "Error at offset %d, skipping. %v", offset, err)
}

// transactionStates lists the names of Kafka's TransactionState by ID.
var transactionStates = []string{
	"Empty", "Ongoing", "PrepareCommit", "PrepareAbort", "CompleteCommit", "CompleteAbort", "Dead", "PrepareEpochFence",
}

// nameTransactionStatus returns the JSON of a TransactionLogValue with the name of the state
// in place of its ID. Like Kafka, it prints an unknown ID as a quoted number.
func nameTransactionStatus(value []byte) []byte {
	// Only numeric fields precede the status, so the first match cannot be inside a string.
	const field = `"transactionStatus":`
	before, fromStatus, found := bytes.Cut(value, []byte(field))
	if !found {
		return value
	}
	number, after, _ := bytes.Cut(fromStatus, []byte(","))

	name := string(number)
	id, err := strconv.Atoi(name)
	isKnownState := err == nil && 0 <= id && id < len(transactionStates)
	if isKnownState {
		name = transactionStates[id]
	}
	return fmt.Appendf(nil, "%s%s%q,%s", before, field, name, after)
}
