# Steel-LLM's reinforcement learning from rewards, which began with Qwen2.5-1.5B. Put in your paths; steel convert makes the files.
kind: grpo
model: {init: Qwen2.5-1.5B}
data:
  train: [{path: gsm8k_prompts_train.jsonl}]
  validation: [{path: gsm8k_prompts_test.jsonl}]
grpo: {completions: 8, prompt_tokens: 384, new_tokens: 1024, temperature: 1.0, clip: 0.2, kl: 0.001, entropy: 0.001, reward: {name: gsm8k}}
train:
  epochs: 10
  global_batch: 128
  micro_batch: 16
  precision: bf16-mixed
  validate_every: 50
  optimizer: {lr: 1.0e-6, betas: [0.9, 0.999], weight_decay: 0.01, grad_clip: 1.0}
  schedule: {name: constant, warmup_steps: 0}
checkpoint: {every_steps: 50}
