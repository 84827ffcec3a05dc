package org.steelworks.core.spec;

import java.util.List;

/**
 * A recipe, parsed and checked: the hyperparameters of a run. Whatever is in {@link #cluster()}, {@link #checkpoint()} or a
 * folder's name changes where and how fast it runs, never a bit of what it computes.
 *
 * @param kind what the run does
 * @param model architecture and start; null for kinds that train nothing
 * @param data what it trains on; null for kinds that train nothing
 * @param train how it trains; null for kinds that train nothing
 * @param examples what a fine-tuning run learns from, before it lies in {@code data} as rows; null for other kinds
 * @param objective what a fine-tuning run makes of its samples; null for other kinds
 * @param prepare what it cleans; null for kinds that clean nothing
 * @param evaluation what it scores; null for kinds that score nothing
 * @param verification which steps it computes again; null for other kinds
 * @param checkpoint when and where it saves; null for kinds that train nothing
 * @param cluster how many workers it wants
 * @param fork the run and step that it continues; null unless it is a fork
 */
public record RunSpec(
        RunKind kind,
        ModelSource model,
        DataSpec data,
        TrainSpec train,
        ExamplesSpec examples,
        ObjectiveSpec objective,
        PrepareSpec prepare,
        EvaluationSpec evaluation,
        VerificationSpec verification,
        CheckpointSpec checkpoint,
        ClusterSpec cluster,
        ForkSpec fork) {

    /** A run that trains. */
    public RunSpec(
            RunKind kind,
            ModelSource model,
            DataSpec data,
            TrainSpec train,
            CheckpointSpec checkpoint,
            ClusterSpec cluster) {
        this(kind, model, data, train, null, null, null, null, null, checkpoint, cluster, null);
    }

    /** A run that cleans. */
    public RunSpec(PrepareSpec prepare, ClusterSpec cluster) {
        this(RunKind.PREPARE, null, null, null, null, null, prepare, null, null, null, cluster, null);
    }

    /** A run that scores a model. */
    public RunSpec(EvaluationSpec evaluation, ClusterSpec cluster) {
        this(RunKind.EVAL, null, null, null, null, null, null, evaluation, null, null, cluster, null);
    }

    /** A run that computes steps of another one again. */
    public RunSpec(VerificationSpec verification, ClusterSpec cluster) {
        this(RunKind.VERIFY, null, null, null, null, null, null, null, verification, null, cluster, null);
    }

    /** A fine-tuning run of so many steps. */
    public RunSpec withSteps(long steps) {
        return with(model, data, train.withSteps(steps), examples, objective);
    }

    /**
     * A fine-tuning run whose examples are rows now.
     *
     * @param start folder of the weights that it begins with
     * @param tokenizer folder of the tokenizer that made the rows
     * @param rows where they lie
     * @param steps that follow from their number, where the recipe gives epochs
     */
    public RunSpec withRows(String start, String tokenizer, DataSpec rows, int sampleLength, long steps) {
        ModelSource begun = new ModelSource(model.config(), model.spec(), start, tokenizer);
        return with(begun, rows, train.withSteps(steps), examples, objective.withSampleLength(sampleLength));
    }

    /** The same run with its initial weights in another folder. */
    public RunSpec withInit(String start) {
        return with(
                new ModelSource(model.config(), model.spec(), start, model.tokenizer()),
                data,
                train,
                examples,
                objective);
    }

    /** The same run as a job of a token below the role admin. */
    public RunSpec asConfined() {
        return objective == null ? this : with(model, data, train, examples, objective.asConfined());
    }

    /** The same fine-tuning run with {@link ObjectiveSpec.Grpo#listedEnds}. */
    public RunSpec withListedEnds(List<Integer> ends) {
        return with(model, data, train, examples, objective.withListedEnds(ends));
    }

    public RunSpec withTraining(TrainSpec training, ObjectiveSpec goal) {
        return with(model, data, training, examples, goal);
    }

    public RunSpec withTemplate(String template) {
        return with(model, data, train, examples.withTemplate(template), objective);
    }

    public RunSpec withExamples(ExamplesSpec other) {
        return with(model, data, train, other, objective);
    }

    private RunSpec with(ModelSource start, DataSpec rows, TrainSpec training, ExamplesSpec read, ObjectiveSpec goal) {
        return new RunSpec(kind, start, rows, training, read, goal, null, null, null, checkpoint, cluster, fork);
    }
}
