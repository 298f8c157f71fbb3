package risky

// GroupIsAhead holds if a partition has lost records that a group had already read.
var GroupIsAhead = &Fact{
	Statement:    "The group's offset is beyond the offset at which the partition continued after it lost records.",
	HowToFindOut: "Before producers resume, look for a negative lag with 'kafka-consumer-groups.sh --describe'.",
}

// ResetGroup keeps a group from skipping the new records of a partition that has become shorter.
var ResetGroup = &Procedure{
	Name:     "reset-group",
	Action:   "Move the offset of a consumer group or share group back to the end of a partition.",
	ReliesOn: []*Fact{GroupIsAhead},
}
