package org.steelworks.ops.workflow.finetune;

/** What a recipe asks of its job. */
public enum JobResults {
    /** Only training: the command writes the report itself, or the cluster cannot. */
    MODEL,
    REPORT,
    /** A report, for which the checkpoints of all validations are kept, whatever their size. */
    REPORT_AND_BEST_STEP
}
