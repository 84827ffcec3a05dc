# Steel-LLM's preference training in miniature, for a CPU. docs/examples has the recipe at full size.
kind: dpo
model: {init: steel-llm-sft}
data:
  train: [{path: ultrafeedback_chinese.jsonl}, {path: ultrafeedback_english.jsonl}]
  sequence_length: 1536
  too_long: llama-factory
dpo: {beta: 0.1}
train:
  epochs: 1
  global_batch: 8
  micro_batch: 4
  optimizer: {lr: 1.0e-4, betas: [0.9, 0.999], weight_decay: 0.1, grad_clip: 1.0}
  schedule: {name: cosine, warmup_steps: 0}
cluster: {workers: {max: 2}}
