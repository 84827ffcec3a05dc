kind: pretrain
model: {config: tutorial.json, tokenizer: tokenizer}
data: {train: [{path: shards}], sequence_length: 64}
train:
  steps: 150
  global_batch: 8
  micro_batch: 4
  precision: fp32
  optimizer: {lr: 5.0e-3}
  schedule: {name: constant, warmup_steps: 10}
