# Steel-LLM's supervised fine-tuning. Put in your paths; steel convert makes the files from the public sets.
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
    - {path: english_choice.jsonl}  # openbookqa.jsonl, ai2_arc.jsonl and logiqa.jsonl in one file
  sequence_length: 768
  too_long: llama-factory
train:
  device: cuda
  epochs: 5
  global_batch: 256
  micro_batch: 16
  precision: bf16-mixed
  optimizer: {lr: 3.0e-5, betas: [0.9, 0.999], weight_decay: 0.0, grad_clip: 1.0}
  schedule: {name: cosine, warmup_steps: 0}
checkpoint: {every_steps: 3000}
