# Step 2: prefer right answers to wrong ones.
kind: dpo
model: {init: sft}
data:
  train: [{path: pairs.jsonl}]
  validation: [{path: pairs-held-out.jsonl}]
  sequence_length: 128
dpo: {sft_weight: 1.0}         # keeps the right answers likely while the wrong ones become rare
train:
  epochs: 1
  global_batch: 16
  micro_batch: 4
  precision: fp32
  validate_every: 20
  optimizer: {lr: 1.0e-4, weight_decay: 0.0}
  schedule: {warmup_steps: 5}
checkpoint: {every_steps: 100, keep: 1}
cluster: {workers: {max: 2}}
