kind: sft
model: {init: HuggingFaceTB/SmolLM2-135M-Instruct}
data:
  train: [{path: train.jsonl}]
  validation: [{path: validation.jsonl}]
  sequence_length: 128
  order: sequential
train:
  steps: 6
  global_batch: 2
  micro_batch: 1
  precision: fp32
  validate_every: 3
  optimizer: {lr: 5.0e-5, betas: [0.9, 0.95], eps: 1.0e-8, weight_decay: 0.0, grad_clip: 1.0}
  schedule: {name: constant, warmup_steps: 0}
