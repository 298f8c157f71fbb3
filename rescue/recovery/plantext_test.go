package recovery_test

import (
	"github.com/kraftctl/kraftctl/rescue/plantext"
	"github.com/kraftctl/kraftctl/rescue/recovery"
)

func init() {
	recovery.SummarizeRisk = plantext.SummarizeRisk
	recovery.PlanText = plantext.Review
	recovery.VerbosePlanText = plantext.Verbose
}
