# For gpu_step.py --card h800, which reads neither weights nor data.
kind: sft
model: {init: qwen3-8b}
data: {train: [{path: unused.jsonl}], sequence_length: 1024}
train: {device: cuda, precision: bf16-mixed, reduce_dtype: bf16, global_batch: 32, micro_batch: 4, accumulate: 4}
cluster: {workers: {min: 2, max: 2}}
