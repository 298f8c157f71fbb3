package recovery_test

import (
	"github.com/kraftctl/kraftctl/cluster/rescue/plantext"
	"github.com/kraftctl/kraftctl/cluster/rescue/recovery"
)

func init() {
	recovery.SummarizeRisk = plantext.SummarizeRisk
	recovery.PlanText = plantext.Review
	recovery.VerbosePlanText = plantext.Verbose
}
