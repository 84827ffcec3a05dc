"""The parts of gpu_speed.py and gpu_recovery.py. They run beside PyTorch, on Python 3.10 or newer."""
