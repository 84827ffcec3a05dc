# Steel-LLM's pretraining in miniature, for a CPU. docs/examples has the recipe at full size.
kind: pretrain
model: {config: steel-pretrain.json}
data:
  train: [{path: shards}]
  sequence_length: 2048
train:
  steps: 120
  global_batch: 2
  micro_batch: 1
  optimizer: {lr: 5.0e-3, betas: [0.9, 0.95], weight_decay: 0.05, grad_clip: 1.0}
  schedule: {name: cosine, warmup_steps: 10}
cluster: {workers: {max: 2}}
