# Steel-LLM's supervised fine-tuning in miniature, for a CPU. docs/examples has the recipe at full size.
kind: sft
model: {init: steel-llm}
data:
  train:  # no weights: an epoch has each row once
    - {path: infinity_chinese.jsonl}
    - {path: wanjuan_exam.jsonl}
    - {path: ruozhiba.jsonl}
    - {path: code_feedback_random20.jsonl}
    - {path: openhermes_random20.jsonl}
    - {path: webinstruct_english_random20.jsonl}
    - {path: english_choice.jsonl}
  sequence_length: 768
  too_long: llama-factory
train:
  epochs: 2
  global_batch: 8
  micro_batch: 4
  optimizer: {lr: 3.0e-3, betas: [0.9, 0.999], weight_decay: 0.0, grad_clip: 1.0}
  schedule: {name: cosine, warmup_steps: 0}
cluster: {workers: {max: 2}}
