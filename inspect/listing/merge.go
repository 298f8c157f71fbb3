package listing

import "cmp"

// This file merges the summaries of the chunks of a file. Chunks are merged in file order.

// mergeBatches adds the offsets, times, counts and epochs of the next chunk to total.
func mergeBatches(total, chunk *Summary) {
	if chunk.Batches > 0 {
		if total.FirstOffset < 0 { // no earlier chunk had a batch
			total.FirstOffset = chunk.FirstOffset
			total.FirstTime = chunk.FirstTime
			total.FirstType = chunk.FirstType
		}
		total.NextOffset = chunk.NextOffset
		total.LastType = chunk.LastType
		total.FirstTime = min(total.FirstTime, chunk.FirstTime)
		total.LastTime = max(total.LastTime, chunk.LastTime)
		total.Batches += chunk.Batches
		total.Records += chunk.Records
	}
	for _, epoch := range chunk.Epochs {
		total.Epochs = appendEpoch(total.Epochs, epoch)
	}
}

// mergeProblems adds the corrupt regions and extensions of the next chunk to total.
func mergeProblems(total, chunk *Summary) {
	for _, damage := range chunk.Damage {
		if err := damage.LimitError(); err != nil {
			total.limitErr = cmp.Or(total.limitErr, err)
			continue
		}
		// An incomplete last batch is normal while the node is writing, so it is not corruption.
		if damage.Tail {
			total.Tail = damage
			continue
		}
		total.DamageCount++
		if len(total.Damage) < MaxDamage {
			total.Damage = append(total.Damage, damage)
		}
	}

	total.Extensions.Merge(chunk.Extensions...)
}

// appendEpoch appends next to epochs, unless next continues the last epoch. In that case,
// the last epoch keeps its start offset and counts as elected if either part does.
func appendEpoch(epochs []Epoch, next Epoch) []Epoch {
	last := len(epochs) - 1
	if last < 0 || epochs[last].Epoch != next.Epoch {
		return append(epochs, next)
	}
	if next.Elected {
		epochs[last].Elected = true
	}
	return epochs
}
