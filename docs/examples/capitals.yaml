kind: sft
model: {init: HuggingFaceTB/SmolLM2-135M-Instruct}
data: {train: [{path: capitals.csv}], sequence_length: 128}
train:
  epochs: 2
  global_batch: 4
  micro_batch: 4
  precision: fp32
  optimizer: {lr: 1.0e-4}
  schedule: {warmup_steps: 2}
