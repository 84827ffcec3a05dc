#!/bin/sh
# Adds the machines of a Slurm allocation to a cluster as workers; see docs/guides/fleets.md.
#   steel cert invite --uses 4 --expires 12h
#   sbatch --nodes 4 --gpus-per-node 8 --mem 256G --time 8:00:00 steel-workers.sbatch INVITATION [options of steel node]
# Every machine must see the invitation and the steel command. These variables are optional:
#   STEEL                        the command (default: steel, on the PATH)
#   STEEL_NODES_DIR              where nodes keep keys, logs and copies of models (default: ./steel-slurm)
#   STEEL_PORT, STEEL_DATA_PORT  fixed ports, for a firewall; data ports use UDP and TCP (default: free ones)
#
#SBATCH --job-name=steel-workers
#SBATCH --ntasks-per-node=1
#SBATCH --cpus-per-task=4
# Nodes drain on SIGTERM. Before the time limit, allow them the time to save a checkpoint.
#SBATCH --signal=TERM@300
set -eu

if [ $# -eq 0 ] || [ ! -r "$1" ]; then
    echo "steel-workers.sbatch: the first argument must be a readable file of steel cert invite" >&2
    exit 2
fi
export STEEL="${STEEL:-steel}"
if ! command -v "$STEEL" >/dev/null; then
    echo "steel-workers.sbatch: there is no command $STEEL: set STEEL to the path of steel" >&2
    exit 2
fi

# A requeued job may get other machines, so each start has new names.
# Slurm unsets CUDA_VISIBLE_DEVICES for a task without GPUs, and a node would then take those of other jobs.
# shellcheck disable=SC2016
node='name=slurm-$SLURM_JOB_ID-${SLURM_RESTART_COUNT:-0}-$SLURM_PROCID
export CUDA_VISIBLE_DEVICES="${CUDA_VISIBLE_DEVICES-}"
if [ -z "$CUDA_VISIBLE_DEVICES" ] && [ -e /dev/nvidiactl ]; then
    echo "steel-workers.sbatch: $name uses no GPU, because the job has none: request some with --gpus-per-node" >&2
fi
exec "$STEEL" node --name "$name" --dir "${STEEL_NODES_DIR:-steel-slurm}/$name" \
    --port "${STEEL_PORT:-0}" --data-port "${STEEL_DATA_PORT:-0}" --join "$@"'

# Slurm kills the nodes when this shell ends, so it outlasts the signal. One node's failure leaves the others running.
trap : TERM
srun --cpus-per-task="$SLURM_CPUS_PER_TASK" --kill-on-bad-exit=0 --wait=0 sh -c "$node" sh "$@"
