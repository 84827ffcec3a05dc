# Teaches a model to call a tool until it has the answer. Start the environment first: python3 server.py
kind: grpo
model: {init: ibm-granite/granite-4.0-350m}
lora: {rank: 8, alpha: 16}
data:
  train: [{path: train.jsonl}]
  order: sequential    # every third task has two redirects
grpo:
  environment: {url: "http://127.0.0.1:8100", turns: 4}
  reward: {command: [python3, reward.py]}
  completions: 8
  prompt_tokens: 256
  new_tokens: 256      # the whole episode, with the tool's replies
  kl: 0
  entropy: 0
train:
  steps: 12
  global_batch: 1
  micro_batch: 1
  precision: fp32
  optimizer: {lr: 4.0e-5, weight_decay: 0.0}
  schedule: {name: constant, warmup_steps: 0}
