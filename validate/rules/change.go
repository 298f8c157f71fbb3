package rules

import "github.com/kraftctl/kraftctl/validate/model"

// UnsafeChange reports the changes that no rule about a single version describes. Its checks are in
// package changes, which imports this package.
var UnsafeChange = &model.Rule{Rule: failure("unsafe-change")}
