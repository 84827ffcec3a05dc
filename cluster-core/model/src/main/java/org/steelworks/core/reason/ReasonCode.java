package org.steelworks.core.reason;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The kinds of {@link Reason}, each with an English message template. In a template, {@code {0}} is the first argument,
 * and {@code {0:step}} is a count followed by a pluralized noun. Templates may be reworded. Constant names and argument
 * order must not change, because they are stored in files and exposed in the API.
 */
public enum ReasonCode {
    // Composition
    TEXT("{0}"),
    LIST("{0}"),
    NAMED("{0}: {1}"),

    // The queue and the states of jobs
    JOB_STARTS("the job is about to start"),
    CLUSTER_TOO_SMALL(
            "the job needs {0:worker}, the cluster has {1}: start more, or stop it and submit it with a lower cluster.workers.min"),
    WORKERS_BUSY("the job needs {0:worker}, {1} of {2} are free"),
    TOO_MANY_RUNS("the job waits for a run to end: {0} may run at once"),
    TOKEN_LIMIT("the job waits for another run of the token '{0}', which may have {1:worker} at once"),
    QUEUED_AFTER("the job is queued after job {0} (priority {1})"),
    WAITS_FOR_GRANT("the job waits for a GPU, because other jobs need all of them"),
    WAITS_FOR_GPU_MEMORY("the job waits for the GPU memory of {0:busy worker}, and continues by itself. {1}"),
    TOO_FEW_GPUS(
            "the job needs {0:worker} with a GPU, the cluster has {1}: start more, or stop it and submit it with another train.device or cluster.workers.min"),
    NO_SUCH_MODEL(
            "no worker has the cluster.device_model '{0}', the cluster has {1}: start such workers, or stop the job and submit it with another value"),
    KINDS_TOO_SMALL(
            "the job needs {0:worker} of one kind, the cluster has {1}: start more, or stop it and submit it with a lower cluster.workers.min"),
    WAITS_FOR_KIND("the job waits for {0:worker} with {1}, on which it began; the cluster has {2}"),
    OTHER_MODEL("the job began on {0}, but its cluster.device_model is '{1}'"),
    CHAPTER_MOVES("`steel resume {0} --new-chapter` moves it to {1}, in a new chapter"),
    SUBMIT_MOVES("submit it again to start over on {0}"),
    RUNS_ONLY_ON("it runs only on {0}"),
    PAUSED_FOR_KIND("the job returned to the queue for another kind of device"),
    FOLDER_MISSING(
            "the job waits for the folder {0}, which is missing or lacks the steps that were saved there. Mount its"
                    + " disk or put the folder back, and the job continues. To start at step 0, submit it again"),
    FOLDER_ELSEWHERE("the folder may be on another control node. Keep runs on storage that all control nodes see under"
            + " the same path (steel.jobs.dir), or turn on copies (steel.jobs.copies)"),
    FOLDER_SHARED("{0} also belongs to the cluster in {1}, so this copy does not change it. To take it over, stop that"
            + " cluster, rename or delete its folder, and delete the file {2} if it exists"),
    WAITS_FOR_JOBS("the job waits for {0}"),
    ROOM_IS_MADE("the job starts once room is made by {0}"),
    SHARES_WORKERS("the job has {0:worker}, because it shares the cluster with {1}"),
    GROWS_SOON("the job has shrunk to {0:worker}, and grows back once the others have stayed free"),
    PAUSED_FOR_PRIORITY("the job is paused for {0}, which has priority {1}"),
    PAUSED_FOR_EARLIER("the job is paused for {0}, which it overtook"),
    PAUSED("the run is paused for another job, and resumes from this step by itself"),
    HALVING_HALT("the run has reached a round of its sweep, and resumes from this step if the round keeps it"),
    HALVING_UNSCORED(
            "the sweep needs the validation of step {0}, and the run has none at its step {1}: check its validation data, or resume the job to train it to its end"),
    HALVING_ROUND("the job has reached round {0} of {1} of its sweep"),
    HALVING_WAITS("it waits for {0:other point}"),
    HALVING_INCOMPLETE("the sweep lacks {0:point}: repeat its steel submit with --key {1}, or stop and resume this job"
            + " to train it to its end"),
    HALVING_UNDECIDED(
            "the round stays undecided, because job {0} was stopped or ran out of time: resume that job, or delete it to judge the others without it"),
    HALVING_KEPT("kept in round {0} of {1}: its setting ranked {2} of {3}, and the sweep kept {4}"),
    HALVING_DROPPED("dropped in round {0} of {1}: its setting ranked {2} of {3}, and the sweep kept {4}"),
    FILES_DELETED("the job was deleted with its files"),
    STOP_SAVES("the job saves a checkpoint first"),
    STOPPED_UNSAVED(
            "the run stops at its checkpoint of step {0}, because it cannot write. A resume computes the later steps again"),
    TIME_LIMIT("the time limit of {0} is used up: to continue, resume job {1} with a higher --time-limit"),
    STOP_DROPS_UNITS("the job abandons its unfinished units and keeps the finished ones"),
    STOPPED("stopped on request"),
    INTERRUPTED("its node ended before the job did"),
    RESTART_PENDING("the run ended unexpectedly, and restarts as soon as the journal has recorded that"),
    RESTARTS_EXHAUSTED("the run ended {0} times at step {1} without a result: {2}"),
    STARTS_INTERRUPTED("the job's start was interrupted {0} times in a row by a crash of the control node or its"
            + " scheduler, and the job may be the cause: check the node's log and memory, then run steel resume {1}"),
    NO_SLOTS("the run waits for workers: no worker process is running, and the status shows why"),
    WAITS_FOR_WORKERS("the run waits for workers: {0} of the cluster's {1} slots are ready, it needs {2}"),

    // Why a generation is formed
    RUN_STARTS("the run starts"),
    COORDINATOR_RESTARTED("the coordinator restarted"),
    REPLIES_UNCOPIED(
            "the coordinator restarted, and its copy of the run may lack the replies of the newest steps, so the run returns to a checkpoint"),
    WAIT_ENDED("no worker waits for replies any more"),
    WORKER_JOINS("{0} joins"),
    LATE_WORKER_JOINS("a worker that registered meanwhile joins"),
    WORKER_LOST("{0} was lost: {1}"),
    DATA_CHANGED("the training data has changed"),
    FEED_MOVED("the training data now comes from another node"),
    SHUTDOWN_INTERRUPTED("training resumes after an interrupted shutdown"),
    STATE_COPIED("the new workers have received the training state"),
    TRAINING_RESUMES("training resumes after step {0}"),
    SAVE_RETRIED("a checkpoint that could not be written is tried again"),
    NOT_READY("these workers were not ready in time: {0}"),
    STEP_LATE("step {0} did not end in time"),
    RECORDS_GONE("steps {0} to {1} were recorded in files that are gone, and are computed again"),
    CHAPTER_BEGINS("a new chapter begins"),

    // Details of a generation
    NO_STATE("no member has state of the run"),
    BUCKET_LOST("bucket {0} has no holder at step {1} any more"),
    LAST_DECIDED("step {0} is the last decided"),
    LEAF_RANGES("the largest range has {0} of {1} leaves, with {2:subtree root} in all"),
    MACHINE_ROOTS("{0} machines exchange {1:subtree root}"),
    RANGES_ROTATED("the ranges are rotated by {0}"),
    BLAMED_BY_ALL("no other member received the frames of member {0}"),
    LINK_BROKEN("after {0} rounds of repair a pair with member {1} is still broken"),
    NOBODY_BLAMED("no single member is at fault, so the same members try again"),

    // Workers of a run
    REGISTERED("the worker registered with the run"),
    WORKER_RESTARTED("the worker started again"),
    SLOT_GONE("the worker's node left the cluster or was drained, or the worker was excluded"),
    EXCLUDED_ON_REQUEST("an operator drained the worker"),
    DRAIN_SAVE("the run saves a checkpoint before its workers drain"),
    SLOT_TAKEN("the worker serves run {0} now"),
    SCALED_DOWN("the run was scaled down to fewer workers"),
    NO_STOP_ANSWER("the worker did not answer a request to stop within {0} ms"),
    NO_HEARTBEAT("no heartbeat for {0} s"),
    NO_PROGRESS("no progress for {0} s while {1}"),
    NEVER_READY("the worker was not ready after {0} s without progress, in several generations"),
    FRAMES_MISSING("no other worker received its data for step {0}"),
    REFUSED("the worker was refused: {0}"),
    FINGERPRINT_DIFFERS("fingerprint item '{0}' is '{1}', the run has '{2}'"),
    FINGERPRINT_UNKNOWN("neither the folder nor the journal records the fingerprint of the run's steps"),
    PORT_BLOCKED("nothing arrives at UDP port {0} of {1} from {2}, though the control link works: let it"
            + " through the firewall (steel.node.data-port and one port more for each worker)"),
    TCP_BLOCKED("TCP port {0} of {1} cannot be used from {2} ({3}), so gradients go over UDP, which is several"
            + " times slower: open the data ports for TCP too (steel.node.data-port and one more for each worker)"),
    MEMORY_TOO_SMALL("its machine has {0} GiB of memory, and a worker of this run needs {1} GiB, however"
            + " many share the work: use machines with more, or a smaller model (steel plan RECIPE)"),
    MEMORY_KILLS("the kernel killed the worker {0} times because memory ran out: run fewer workers or"
            + " other programs on that machine, or a smaller model (steel plan RECIPE), then restart that node"),
    OPENING_CRASHES("the worker crashed {0} times in a row while it opened the run: {1}. Check its machine with"
            + " steel doctor, then resume the run"),
    STOCK_KERNELS("warning: the run uses the stock kernels, which are slower, because the fused ones failed:"
            + " {0}. For a full report, run steel doctor --gpu"),
    FUSED_KERNELS_FAILED("the fused kernels failed: {0}"),
    UPCAST_MATMULS("warning: the run computes its bf16 matmuls in fp32, which takes more time and memory, because the"
            + " CPU failed its self-test: {0}. The results are correct. Please report the CPU and the model"),
    BF16_MATMULS_FAILED("the bf16 matmuls of the CPU failed their self-test: {0}"),
    GPU_ERROR("GPU {0} failed: {1}"),
    GPU_RETIRED("{0}. This has happened {1} times, so the GPU is retired: check it with nvidia-smi and"
            + " steel doctor --gpu, then restart the worker"),
    GPU_BUSY("other programs use {0} of the GPU's {1}, and job {2} needs {3} free"),
    GPU_TOO_SMALL("{0}. Its memory has run out {1} times in this run: stop other programs on that GPU, or"
            + " resume with a higher train.recompute_layers. On a cluster, set that key with steel fork. A lower"
            + " train.micro_batch needs a new run"),
    SLOW("the worker needs {0} s for its share of a step and the others {1} s: steps take up to {2} times"
            + " as long as without it"),
    STEADY("the worker is as fast as the others again"),
    SLOW_LEAVES("the worker takes {0} times as long per leaf as the others"),
    WORK_MOVED("the leaves are divided by the speed of the workers"),
    WORK_RETURNED("no worker is slow any more, so the leaves are divided evenly again"),
    STRAGGLER_REMOVED("the run is faster without the slow worker, and will try it again later"),
    STRAGGLER_REPLACED("a spare replaces the slow worker"),
    SLOW_LINK("the link of {0} carries {1} Mbit/s, and those of the other machines {2} Mbit/s"),
    SLOW_PATH("{0} and {1} exchange {2} Mbit/s, after {3} Mbit/s earlier in the run. Either link may be the cause"),
    LINK_STEADY("the link no longer slows the run"),
    SLOW_LINK_REMOVED("the run is faster without the slow link of {0}, and will try that machine again later"),
    RANGES_TOO_LARGE("by estimate, {0} needs {1} MiB of memory for these ranges, but has {2} MiB"),

    // Worker processes
    PROCESS_NOT_STARTED("the worker process cannot be started: {0}"),
    PROCESS_EXITED("the worker process ended with code {0}"),
    PROCESS_SIGNALLED("the worker process was ended by signal {0}"),
    PROCESS_KILLED("the worker process was killed (signal 9)"),
    PROCESS_OUT_OF_MEMORY("the worker process was killed by the kernel, which had no memory left"),
    PROCESS_REPLACED("the node killed the worker process: {0}"),
    KILLED_ON_REQUEST("the worker process was killed on request"),
    NOT_UP("it did not finish starting, and made no progress for {0} s"),
    NO_RUN_ANSWER("no answer to run {0} within {1} s"),
    LOG_TAIL("last lines of {0}: {1}"),
    PROCESS_RESTARTS("restart delay: {0} ms"),
    GIVEN_UP("given up after {0} starts that failed in the same way: {1}"),

    // Progress of a run
    ALL_READY("all workers are ready"),
    NO_WORKER_LEFT("no worker is left: {0}"),
    RECOVERED("the first step after the failure is complete"),
    ROLLED_BACK("the run rolled back from step {0} to step {1} and has to compute {2:step} again"),
    STEP_OVERDUE("step {0} is overdue"),
    DATA_MISSING("data is missing from members {0}"),
    WORKING("no new step for {0} s; the workers are {1}"),
    REPEATING("{0} generations were formed without a new step, each for the same cause: {1}"),
    VALIDATION_LOSS("validation loss {0}"),
    VALIDATION_REWARD("validation reward {0}"),
    NO_REWARD_SIGNAL("there was no reward signal in the last {0} steps: all completions of each prompt got the same"
            + " reward, {1} on average. Read the completions. If all are wrong, check grpo.reward, the answer format that"
            + " the prompts ask for, and grpo.new_tokens. If all are right, use harder prompts. If they hardly differ,"
            + " raise grpo.temperature"),
    GPUS_IDLE("the GPUs wait for {0} % of each step, while gradients are summed and weights are updated. In a new run,"
            + " each of these settings would lower that share: {1}"),
    HIGH_RATE(
            "the learning rate {0} is far above the usual range of {1}, {2} to {3}, so the model may lose what it has learnt"),
    LOWER_KEY("{0}: lower {1}"),
    WITH_LORA("{0} with LoRA"),
    IN_ENVIRONMENT("{0} in an environment"),
    UNTEMPERED_LOSS("this run keeps the loss of the earlier release that accepted it or its parent: it samples at"
            + " grpo.temperature {0}, but trains the policy at temperature 1. To train the sampled policy, start a new"
            + " run, for example with model.init: RUN@STEP"),
    QUANTIZING_COSTS("quantizing the starting model to 4 bits changes its loss from {0} to {1} on {2} tokens of the"
            + " run's data, which is far more than usual. If QLoRA has trained that model, this run loses that training:"
            + " start from its run or adapter, or export it again. Otherwise use LoRA without lora.base: nf4"),
    QUANTIZING_UNMEASURED("the cost of quantizing the starting model was not measured: {0}. If QLoRA has trained that"
            + " model, start from its run or adapter, because quantizing again may lose that training"),
    QUANTIZING_LACKS_MEMORY("the control node has too little memory"),
    QUANTIZING_LACKS_DATA("the control node has no row of the run's data"),
    TEMPLATE_REWRITES_TURNS(
            "the chat template rewrites earlier turns, for example to drop their reasoning. An episode keeps"
                    + " each turn as it was generated, so a server will show the model another context. Check the trained model through steel serve"),
    REWARD_CHANGED("the reward program has changed"),
    REWARD_UNCONFIRMED("the reward program {0} is started again for each answer, which is slow, because it is not seen"
            + " to finish with a line. To keep it running, let it print a JSON object with the reward and the"
            + " steelworks_id of its line. Or run it directly on Linux, and let its main thread read standard input with a blocking"
            + " call"),
    ENVIRONMENT_FULL("the environment {0} is full, and {1:episode} must wait for other clients or workers. A higher"
            + " max_concurrent_envs on the server avoids the wait"),
    ENVIRONMENT_RETRIED("the environment {0} will be tried again, because it {1}"),
    ENVIRONMENT_SLOW("the environment {0} has not answered yet"),
    ENVIRONMENT_IGNORES_SEED("the environment {0} began the episodes of one group differently, although they had the"
            + " same seed and arguments. Their rewards then compare different tasks. Let its reset use the seed, or"
            + " choose the task with the row's reset. The server drops arguments that its reset does not declare"),
    ALL_CALLS_FAILED("every call to the environment {0} has failed so far. The first error was '{1}'. Read the"
            + " episodes, and check the tools and the model's call format"),
    SOLUTION_HIDDEN("the model does not see the field {0} of the environment's observations, because it looks like the"
            + " solution. To show it, set the observation to all,{0}"),
    TASKS_BEGIN_ALIKE(
            "all tasks so far began with the same prompt, although their seeds or rows differ. Unless the game"
                    + " hides its differences, the environment ignores the seed and repeats one task: choose the task with each"
                    + " row's reset"),
    NON_FINITE("step {0} is not finite ({1})"),
    NON_FINITE_RETRIED("{0}: other workers compute it again"),
    NON_FINITE_SKIPPED("{0} twice with the same result: it is skipped as train.non_finite says"),
    NON_FINITE_STOPS("{0} twice with the same result, so the data or the computation is at fault;"
            + " train.non_finite is stop. Look at the step's samples, or continue from an earlier step with steel fork"
            + " and a lower train.optimizer.lr or train.non_finite: skip"),
    NON_FINITE_VARIES("{0} with a different result on each of {1} tries: a device computes wrongly"),
    NON_FINITE_DEVICE("{0} repeatedly computed NaN or infinity in step {1}, where other workers got finite results"),
    NON_FINITE_COUNT("the run has skipped {0} of {1:step} because of NaN or infinity"),
    WEIGHTS_DIFFER("{0} and {1} have different weights of bucket {2} after step {3}: the memory of one of"
            + " them was corrupted after step {4}"),

    // Audits
    AUDIT_DUE("the workers audit a step"),
    AUDIT_CLEAN("all {0} workers agree on step {1}"),
    AUDIT_REPEATED("the results of step {0} differ between workers, so three workers compute each leaf"),
    AUDIT_FAULTY("{0} repeatedly computed wrong results in the audit of step {1}, where other workers agreed:"
            + " the steps after {2} may be wrong"),
    AUDIT_FOUND("{0} repeatedly computed wrong results in the audit of step {1}, where other workers agreed"),
    AUDIT_DISPUTED("an audit found different results on {0}: the steps after {1} may be wrong, and the last"
            + " checkpoint before them is kept"),
    AUDIT_MISSED("steps {0} to {1} are unverified, because no clean audit covers the work of {2}"),
    AUDIT_WEIGHTS_DIFFER("an audit found that the weights of {0} differ from the others after step {1}"),
    AUDIT_REPLAY_DIFFERS("{0}; no audit covers the steps after {1}, so they are superseded"),
    FOUND_FAULTY("{0} computed wrong results earlier in this run. After a repair, run steel drain {0} --undo"),
    DEVICE_EXCLUDED("its device is excluded: {0}"),
    TRUST_AUDITED("clean audits cover every step"),
    TRUST_UNCHECKED("nothing speaks against the steps after {0}, but no clean audit covers them"),
    TRUST_START_UNCHECKED("the run starts from step {0} of {1}, which no clean audit covers"),
    TRUST_REVOKED("{2} took part in steps {0} to {1}, and job {3} has since found it faulty"),
    TRUST_REVOKED_UNKNOWN(
            "no record names all devices of steps {0} to {1}, and job {2} has since found a device faulty"),
    TRUST_START_REVOKED("the run starts from step {0} of {1}, where {2}"),
    TRUST_UNREVIEWED("a device was found faulty, and the record of this run's devices in {0} cannot be read"),
    TRUST_DEVICE_WRONG(
            "the steps after {0} may be wrong, because {1} took part in them, and job {2} has found it faulty"),
    TRUST_START_DOUBTFUL("the run starts from step {0} of {1}, which is doubtful: {2}"),
    TRUST_ROLLBACK_PENDING("the steps after {0} may be wrong, and the run has not computed them again yet: {1}"),
    WEIGHTS_CHANGED("the doubtful steps were computed again, and the weights of step {0} have changed"),
    WEIGHTS_UNCHANGED("the doubtful steps were computed again, and the weights of step {0} are the same as before"),

    // What workers are doing
    ACTIVITY_IDLE("waiting for other workers"),
    ACTIVITY_WAITING_FOR_DATA("waiting for data"),
    ACTIVITY_SAVING("writing a checkpoint"),
    ACTIVITY_LOADING("loading weights"),
    ACTIVITY_COMPUTING("computing gradients"),
    ACTIVITY_VALIDATING("validating"),
    ACTIVITY_UPDATING("updating weights"),
    ACTIVITY_TRANSFERRING("transferring weights or gradients"),

    // The end of a run
    COMPLETED("the last step is done"),
    STOP_REQUESTED("stopped as requested"),
    SUSPENDED("the control node is shutting down; the run resumes from this step when the node starts again"),
    RUN_FAILS("the run fails: {0}"),
    WORKERS_CRASH("{0} workers crashed in a row at step {1}, the last one {2}: {3}"),
    ALL_REFUSED("no worker can take part: {0}"),
    FEED_FAILED("the training data cannot be read: {0}"),

    // Chapters
    CHAPTER("chapter {0} begins after step {1}: {2}"),
    STEPS_RECOMPUTED("the steps since are computed again"),
    NO_OTHER_FINGERPRINT("no worker has a different fingerprint from the run"),
    CHAPTER_POSSIBLE("--new-chapter lets the run continue with such workers, in a new chapter"),
    CHAPTER_NOT_NEEDED("no new chapter begins while workers with the run's fingerprint are there"),
    CHAPTER_PENDING("a new chapter begins with such workers unless one with the run's fingerprint comes within {0} s"),
    CHAPTER_ASKED("a new chapter was asked for and no worker with the run's fingerprint has been there for {0} s"),
    CHAPTER_CORRECTED("the run's bf16 arithmetic was corrected in release 0.4.0, so earlier steps may not repeat"),
    CHAPTER_BY_RECIPE(
            "cluster.other_machines is chapter and no worker with the run's fingerprint has" + " been there for {0} s"),

    // Checkpoints and files
    CHECKPOINT_PUBLISHED("checkpoint published"),
    SAVES_TOO_SLOW("earlier checkpoints are still being published: the disk is slower than the schedule"),
    PART_MISSING("the report of the part that {0} writes did not arrive"),
    SAVE_FAILED("the checkpoint of step {0} could not be written: {1}; training continues and it is tried again"),
    LAST_SAVE_FAILED("the checkpoint of step {0} could not be written: {1}; its workers keep the state"
            + " and it is tried again"),
    SAVE_IN_FLIGHT("the save of step {0} is still in flight, waiting for {1}"),
    PUBLISH_FAILED("publishing failed: {0}"),
    PART_FAILED("member {0} could not write its buckets: {1}"),
    LEDGER_SHORT("the ledger is durable through step {0} only"),
    LEDGER_FAILED("the ledger could not be made durable: {0}"),
    FILES_REFUSED("the run's files cannot be written ({0}): free space, and the pending records are written"),
    CHECKPOINT_UNCHECKED("step {0} is next to be checked"),
    CHECKPOINT_CHOSEN("step {0} is the newest valid checkpoint"),
    CHECKPOINT_FORCED("forced although {0}; not bit-exact"),
    REPLAYING_PARENT("replaying the run that it starts from: {0} of {1} steps"),
    REPLAY_FAILED(
            "the fork was replaying the steps of its parent: resume it to try again, or fork at an earlier step or at a checkpoint"),
    ENCODING_EXAMPLES("encoding its examples: {0} rows read"),
    SCORING_REFERENCE("encoding its examples and scoring them with the reference model: {0} rows read"),
    SCORING_PAIRS("scoring with the reference model: {0} of {1} pairs"),
    SCORING_WAITS("the reference pass waits for a node with a free GPU"),
    REPORTING("comparing the best step with the starting model"),
    REPORT_WAITS("the report waits for a free worker"),
    REPORT_ON_CONTROL("no worker can compute the report, so the control node computes it on its CPU"),
    REPORT_MISSING("the report failed: resume the job to compute it again"),
    REPORT_DONE("the report compares step {0} with the starting model"),
    PREPARATION_QUEUED("the control node is preparing {0} other jobs (steel.tasks.job.parallel)"),
    NO_CHECKPOINT("there is no checkpoint: the run starts from step 0"),
    NO_USABLE_CHECKPOINT("no checkpoint can be used: the run starts from step 0"),
    CHAPTER_CHECKPOINT_LOST("the run's chapter began with the checkpoint of step {0} and has none that can be used"),
    CANNOT_RESUME("{0}. Put the checkpoint back, or continue in a new chapter with --new-chapter"),
    CHECKPOINT_SKIPPED("skipped step {0}: {1}"),

    // The node that serves a run's training data
    FEED_STAYS("{0} feeds the run"),
    FEED_HASHING("{0} is hashing new or changed shards in {1}: {2} of {3} MiB"),
    SHARD_DAMAGED("the shard {0} on {1} was damaged without a change of its size or times: check the disk, restore the "
            + "file with sha256 {2}, and resume"),
    RESUMES_BEFORE("the run will continue from its newest checkpoint before step {0}"),
    SHARD_DOUBT("steps after step {0} may have read the damaged shard {1}"),
    DATA_WAIT("workers waited for data for {0} % of the last {1} steps"),
    FEED_OPENING("the run waits until {0} has read its shards"),
    FEED_AWAITS_NODES("the run waits for data nodes to join"),
    FEED_AWAITS_SHARDS("the run waits for a data node: {0}"),
    NO_DATA_NODE_HAS_SHARDS("no data node has the run's shards"),
    NO_NODE_HAS_SHARDS("no node has the run's shards"),
    ONLY_FEED_SILENT("{0} does not answer and no other node has the run's shards"),
    FEED_SILENT("{0} does not answer"),
    FEED_LEFT("{0} left the cluster"),
    FEED_OUTDATED("{0} has not opened the added shards yet"),
    FEED_BROKE("{0} no longer feeds the run: {1}"),
    FEED_CHOSEN("training data comes from {0}"),
    FEED_REPLACED("training data comes from {0} now, which has the same shards"),

    // Preprocessing jobs
    PREPARE_STARTS("the job splits its inputs into units"),
    PREPARE_SCANNING("the job has examined {0} input files"),
    PREPARE_SEARCHING("duplicate search, stage {0} of {1}: {2} of {3} tasks"),
    PREPARE_SEARCH_STAGE("stage {0} of the duplicate search"),
    PREPARE_PUBLISHING("writing the result: {0} of {1} units"),
    PREPARE_DISK_SMALL(
            "the disk of {0} may be too small. The job needs about {1} if it keeps all text, and {2} is free."
                    + " Free disk space, or choose another output folder"),
    PREPARE_HUGE_FILE("{0} ({1}) cannot be split, because of its compression, format or encoding. One node cleans it,"
            + " and starts it again after an interruption. Split it, or store it as uncompressed JSON lines in UTF-8."
            + " Such files above 1 GB: {2}"),
    PREPARE_PLANNED("the job processes {0:input} with {1} and writes to {2}"),
    PREPARE_RULES_CHANGED(
            "the unfinished job in {0} starts again, because this release reads and cleans by changed rules"),
    PREPARE_PLAN_CHANGED("the unfinished job in {0} starts again, because its inputs, recipe or options changed"),
    PREPARE_RESULT_KEPT(
            "{0} holds the finished result of an earlier release, which is kept; use another folder to apply the current rules"),
    PREPARE_PROGRESS("{0} of {1} MB, {2} documents, {3} kept, {4:data node}, {5}"),
    TIME_LEFT("{0} left"),
    TIME_UNKNOWN("time left not known yet"),
    PREPARE_TEXT_DROPPED(
            "{0} % of the text was dropped; {1} dropped {2} %, for example {3}: \"{4}\". To keep such text, add {5} to prepare.skip_operators"),
    PREPARE_DONE("{0} documents, {1} kept, {2} records quarantined"),
    NO_DATA_NODE("the job waits for a data node, and none answers: start one, or check those that the cluster had"),
    DATA_NODES_UNAVAILABLE("no data node can take a unit now"),
    DATA_NODES_BUSY("{0} are busy with units of other jobs"),
    DATA_NODE_READY("the node can take units"),
    DATA_NODE_GONE("the node does not answer, or has left the cluster"),
    UNIT_REFUSED("the node refused it"),
    UNIT_MOVED("unit {0} of {1} is done elsewhere, as {2}"),
    UNIT_RETRIED("unit {0} of {1} is tried again: {2}"),
    WORK_RESUMES("the job resumes and keeps its finished work"),
    WORK_STOPPED("stopped on request; finished work is kept"),

    // Evaluation and verification jobs
    NO_WORKER_NODE("the job waits for a node with workers, and none answers: start one"),
    EVAL_STARTS("the job scores {0}"),
    EVAL_STARTS_ALL("the job scores all checkpoints of {0}"),
    EVAL_WAITS("the job waits until other evaluations have ended, or a node can load the model"),
    EVALUATOR_READY("a process has loaded the model"),
    EVAL_UP_TO_DATE("all checkpoints so far are scored; the run has not ended"),
    EVAL_ALL_DONE("all checkpoints are scored, and the run has ended: {0}"),
    VERIFY_WAITS("the job waits until other evaluations and verifications have ended, or a node can open the run"),
    VERIFY_IMPOSSIBLE("no machine of the cluster can verify {0}: {1}"),
    STEPS_VERIFIED("steps {0} to {1} repeat the ledger, computed from step {2}"),
    STEP_DIFFERS("step {0} does not repeat the ledger: {1}"),
    STEP_OF_UNKNOWN_WORKERS(
            "the run does not record what computed this step. If the hardware or the software has changed since, resume with --new-chapter"),
    STEP_UNCORRECTED("releases before 0.4.0 computed wrong bf16 gradients for this model on this kind of CPU. If such a"
            + " release computed the step, it cannot be repeated, and no device is at fault"),
    STEPS_DIFFER("steps {0} to {1}, computed from step {2}: {3}"),
    STEPS_SKIPPED("steps {0} to {1} are skipped"),
    STAGE_PROGRESS("stage {0} is job {1}, {2}"),

    // Comparisons of evaluations
    ONLY_IN_FIRST("left out, because only the first evaluation has them: {0}"),
    ONLY_IN_SECOND("left out, because only the second evaluation has them: {0}"),
    SAMPLES_MISSING("{0} is missing, so only the scores are compared"),
    SAMPLES_TRUNCATED("{0} ends within a line, which is left out"),
    QUESTIONS_DIFFER("the scores are those of {0} and {1} questions, the counts those of the {2} that both were asked"),

    // The job journal and nodes that cannot join
    RECOVERED_JOBS("recovered jobs: {0}"),
    RECOVERED_DELETIONS("deleted again: {0}"),
    RECOVERED_DEVICES("recovered findings about devices: {0}"),
    RECOVERED_REVOCATIONS("revoked again: {0}"),
    BACKUP_RESTORED("a backup of {0} was restored, so later jobs, deletions and revocations may be missing"),
    NODE_RESTORED("a control node was restored from a backup of {0}"),
    FOLDERS_ARE_LATER("a later scheduler has used the folders of these jobs, so their states may be out of date: {0}"),
    FOLDERS_WITHOUT_JOB("these folders have no job: {0}"),
    JOBS_NOT_RECOVERED("these jobs could not be recovered: {0}"),
    KNOWN_UNTIL("no copy has a change after {0}, so later changes may be missing"),
    FOLDER_HELD("the job waits for the lock of its folder, which {0} holds. If that process hangs, end it"),
    DRIVER_HANGS("the GPU driver has not answered for {0} s"),
    JOURNAL_SILENT("the job journal ({0}) does not answer"),
    JOURNAL_REFUSES("the job journal ({0}) accepts no writes: {1}"),
    JOURNAL_FAULT("the job journal ({0}) {1}"),
    JOURNAL_TAKEN("the job journal ({0}) is kept by the job scheduler of {1} now. If that is another"
            + " cluster, both act on the same jobs: give all control nodes the same steel.cluster.seed-nodes and"
            + " start them again"),
    NAME_TAKEN("the name {0} of the node at {1} is taken by the node at {2}: give one of them another"
            + " name (steel cert node NAME, or steel.node.name), or stop the other one"),
    PROTOCOL_DIFFERS("{0} speaks protocol {1}, and the cluster of {2} {3}: run the same version of steel"
            + " on both machines (steel version)"),
    PROTOCOL_OLDER("{0} speaks protocol {1}, and the cluster an older one, which its control node's log"
            + " names: run the same version of steel on both machines (steel version)"),
    PROTOCOL_UNNUMBERED("{0} speaks protocol {1}, and the cluster one from before there were numbers: run the same"
            + " version of steel on both machines (steel version)"),

    // The mirror in object storage
    MIRROR_COPIED("the checkpoint is in {0}"),
    MIRROR_RETRIED("the mirror {0} cannot be updated: {1}. Training continues, and the upload is retried"),
    MIRROR_WORKS("the mirror {0} works again"),
    MIRROR_FINISHING("the run ends when its last checkpoint is in {0}"),
    MIRROR_LEFT_BEHIND(
            "the run has ended, but the mirror {0} cannot be updated: {1}. Keep its folder, and catch up with: steel checkpoint mirror {2}"),
    MIRROR_WATCHED("checking that no other run is writing to {0}"),
    MIRROR_RESTORING("restoring the run from {0}: {1} so far"),
    MIRROR_RESTORED("step {0} was restored from {1}"),
    MIRROR_NOT_CONSULTED("no newer checkpoint can be restored from {0}: {1}. The run continues with what its disk has"),
    MIRROR_SET_ASIDE("the checkpoints of steps {0} are superseded or damaged, and were set aside in {1}"),
    MIRROR_RESTORE_ONLY(
            "this job is not mirrored, because its token may only restore from {0}. To mirror it, fork it with another checkpoint.mirror"),

    // Workers that may still hold the training state
    AWAITS_HOLDERS("the run waits up to {0} s for {1}, which may hold the state of step {2}; after that"
            + " the run rolls back"),
    STEP_LOST("step {0} has no holder any more"),
    FOREIGN_STATE("its state is from generation {0} of another history of the run");

    private static final Map<String, ReasonCode> BY_KEY =
            Arrays.stream(values()).collect(Collectors.toUnmodifiableMap(ReasonCode::key, code -> code));

    private final String english;

    ReasonCode(String english) {
        this.english = english;
    }

    /** Looks up a code by key. Returns empty for an unknown key, such as one written by a newer version. */
    public static Optional<ReasonCode> find(String key) {
        return Optional.ofNullable(BY_KEY.get(key));
    }

    /** Returns the serialized name used in files and the API, such as {@code worker_lost}. */
    public String key() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** The English sentence, with placeholders. */
    public String english() {
        return english;
    }

    /** Creates a reason with this code. Arguments that are not reasons are converted to plain text. */
    public Reason of(Object... arguments) {
        List<Reason> all = Arrays.stream(arguments)
                .map(argument -> argument instanceof Reason reason ? reason : Reason.plain(String.valueOf(argument)))
                .toList();
        return new Reason(key(), "", all, List.of());
    }
}
