package recovery_test

import (
	"github.com/kraftctl/kraftctl/recovery"
	"github.com/kraftctl/kraftctl/recovery/plantext"
)

func init() {
	recovery.SummarizeRisk = plantext.SummarizeRisk
	recovery.PlanText = plantext.Review
	recovery.VerbosePlanText = plantext.Verbose
}
