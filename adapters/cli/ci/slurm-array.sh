#!/bin/bash
# A nightly campaign of your system on a SLURM cluster: one task of the array for each shard, and one job after them that merges.
#
#   CAMPAIGN=faults/nightly.toml sbatch --array=1-16 slurm-array.sh       any numbers will do
#   NIGHT=campaigns/4711 sbatch --array=3 slurm-array.sh                  resumes task 3 of that night, and merges again
#
# NIGHT and HISTORY have to be on a file system that all nodes share; a static build there (FAULTLINE) needs no installation. A task that was
# preempted resumes when it is queued again. Live targets need a node of their own (--exclusive).
#SBATCH --job-name=faultline
#SBATCH --requeue
#SBATCH --open-mode=append
set -euo pipefail
export FAULTLINE=${FAULTLINE:-faultline} NIGHT=${NIGHT:-$PWD/campaigns/$SLURM_ARRAY_JOB_ID} HISTORY=${HISTORY:-$PWD/nights}
CAMPAIGN=${CAMPAIGN:-faults/nightly.toml}
task=$SLURM_ARRAY_TASK_ID
refuse() { echo "$1" >&2 && exit 64; }

# The first array of a night decides its shards.
if [ ! -e "$NIGHT/tasks" ]; then
  [ "$SLURM_ARRAY_TASK_COUNT" -gt 1 ] || [ "$task" -le 1 ] || refuse "task $task alone repeats a shard: say with NIGHT of which night"
  mkdir -p "$NIGHT/shards"
  squeue --noheader --array --states=all --jobs="$SLURM_ARRAY_JOB_ID" --format=%K | sort -n >"$NIGHT/tasks.$task"
  [ "$(wc -l <"$NIGHT/tasks.$task")" = "$SLURM_ARRAY_TASK_COUNT" ] || refuse "squeue does not list all tasks of this array"
  mv "$NIGHT/tasks.$task" "$NIGHT/tasks"
fi
shard=$(grep -nx "$task" "$NIGHT/tasks") || refuse "$NIGHT had no task $task"

# Queued by whichever task comes first; it waits for all of them, however they end. sbatch inherits none of these settings by itself.
if mkdir "$NIGHT/merge-$SLURM_ARRAY_JOB_ID" 2>/dev/null; then
  sbatch --job-name=faultline-merge --dependency="afterany:$SLURM_ARRAY_JOB_ID" --output="$NIGHT/merge.log" \
    ${SLURM_JOB_ACCOUNT:+"--account=$SLURM_JOB_ACCOUNT"} ${SLURM_JOB_PARTITION:+"--partition=$SLURM_JOB_PARTITION"} \
    ${SLURM_JOB_QOS:+"--qos=$SLURM_JOB_QOS"} ${SLURM_JOB_RESERVATION:+"--reservation=$SLURM_JOB_RESERVATION"} \
    --wrap '"$FAULTLINE" merge "$NIGHT"/shards/* --out "$NIGHT/merged" --history "$HISTORY"' ||
    { rmdir "$NIGHT/merge-$SLURM_ARRAY_JOB_ID" && echo "the merge job was refused; the next task tries again" >&2 && exit 3; }
fi
code=0
"$FAULTLINE" campaign "$CAMPAIGN" --shard "${shard%:*}/$(wc -l <"$NIGHT/tasks")" --out "$NIGHT/shards/$task" --history "$HISTORY" || code=$?
# A task fails if it could not test; what it finds fails the merge.
[ $code -le 2 ] && [ -s "$NIGHT/shards/$task/campaign.json" ]
