# Step 1: answer questions in a chat. Paths are relative to this file.
kind: sft
model: {init: @MODEL@}
data:
  train: [{path: examples.jsonl}]
  validation: [{path: held-out.jsonl}]
  sequence_length: 128
train:
  epochs: 6
  global_batch: 32
  micro_batch: 8
  precision: fp32
  validate_every: 50
  optimizer: {lr: 4.0e-3, weight_decay: 0.0}
  schedule: {warmup_steps: 10}
checkpoint: {every_steps: 100, keep: 1}
cluster: {workers: {max: 2}}
