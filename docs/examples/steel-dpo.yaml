# Steel-LLM's preference training. Put in your paths; steel convert makes the files from the public sets.
kind: dpo
model: {init: steel-llm-sft}
data:
  train: [{path: ultrafeedback_chinese.jsonl}, {path: ultrafeedback_english.jsonl}]  # no weights: 4 to 1 by their sizes
  sequence_length: 1536
  too_long: llama-factory
dpo: {beta: 0.1}
train:
  device: cuda
  epochs: 3
  global_batch: 128
  micro_batch: 8
  precision: bf16-mixed
  optimizer: {lr: 5.0e-6, betas: [0.9, 0.999], weight_decay: 0.1, grad_clip: 1.0}
  schedule: {name: cosine, warmup_steps: 0}
checkpoint: {every_steps: 500}
