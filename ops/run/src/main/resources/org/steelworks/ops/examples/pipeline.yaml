# All three steps as one job. Each begins with the model of the step before.
kind: pipeline
stages: [sft.yaml, dpo.yaml, grpo.yaml]
