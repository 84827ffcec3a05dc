kind: dpo
model: {init: HuggingFaceTB/SmolLM2-135M-Instruct}
data: {train: [{path: pairs.jsonl}], sequence_length: 128, order: sequential}
dpo: {beta: 0.1}
train:
  steps: 2
  global_batch: 2
  micro_batch: 2
  precision: fp32
  optimizer: {lr: 1.0e-6, betas: [0.9, 0.95], eps: 1.0e-8, weight_decay: 0.0, grad_clip: 1.0}
  schedule: {name: constant, warmup_steps: 0}
