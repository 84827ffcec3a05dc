package org.steelworks.ops.run.finetune;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalInt;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.core.hub.StepName;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.finetune.example.RowsRequest;
import org.steelworks.data.finetune.row.InputReport;
import org.steelworks.eval.inference.ModelConventions;
import org.steelworks.eval.inference.ModelFolder;
import org.steelworks.ops.run.recipe.SettingsRule;
import org.steelworks.text.tokens.ChatTemplateText;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Detects an EOS token that the initial model was never trained on. LoRA freezes the LM head, so it cannot learn that
 * token. The checks block on disk I/O.
 *
 * @param token the token's text, safe to print
 * @param evidence why its LM head row appears untrained
 * @param plainEosTrained whether the plain prompt format's EOS token was trained
 */
public record UntrainedEos(String token, String evidence, boolean plainEosTrained) {
    /** Checks the starting model of a fine-tuning recipe, with or without LoRA. */
    public static Optional<UntrainedEos> of(RunSpec.Training run) throws IOException {
        RowsRequest request = TuningExamples.request(run);
        return of(run, request.template(), request.tokenizer());
    }

    /**
     * Returns the warning for a run that has not started. Empty if there is no problem or the weights are not on this
     * machine.
     */
    public static Optional<SettingsRule.Warning> warning(RunSpec.Training run) {
        try {
            return usesLora(run) && run.model().init() != null
                    ? of(run).flatMap(eos -> eos.warningFor(run))
                    : Optional.empty();
        } catch (IOException | FormatException e) {
            // the run repeats the check, and reports files that it cannot read
            return Optional.empty();
        }
    }

    /** The warning for a run that was just prepared in {@code dir}. */
    static Optional<SettingsRule.Warning> warning(RunSpec.Training run, Path dir) throws IOException {
        if (!usesLora(run)) {
            return Optional.empty();
        }
        ModelConventions conventions =
                ModelConventions.insideRun(dir, run.model().spec());
        return conventions.isFineTuned()
                ? of(
                                run,
                                conventions.template().orElseThrow(),
                                Path.of(run.model().tokenizer()))
                        .flatMap(eos -> eos.warningFor(run))
                : Optional.empty();
    }

    /** Whether a run learns the end-of-text token in place of this one, because its teacher supplies every target. */
    public boolean isReplacedIn(RunSpec.Training run) {
        return plainEosTrained
                && run.train()
                        .distill()
                        .filter(distill -> distill.weight() == 1)
                        .isPresent();
    }

    private Optional<SettingsRule.Warning> warningFor(RunSpec.Training run) {
        return isReplacedIn(run) ? Optional.empty() : Optional.of(warning());
    }

    private SettingsRule.Warning warning() {
        return new SettingsRule.Warning(
                "lora.rank",
                "LoRA cannot learn the end token " + token
                        + ", so answers may not stop. The starting model was not trained"
                        + " on this token: its row of the output layer " + evidence
                        + ", and LoRA does not change that layer",
                (plainEosTrained
                                ? "Set data.template to plain, which uses the model's own end token"
                                : "Start from an instruction-tuned model")
                        + ", or set lora.rank to 0 to train all weights.");
    }

    private static boolean usesLora(RunSpec.Training run) {
        return run.kind().isFineTuning() && run.model().spec().hasLora();
    }

    static Optional<UntrainedEos> of(RunSpec.Training run, ChatTemplateText template, Path tokenizer)
            throws IOException {
        try (ModelFolder model =
                        ModelFolder.open(StepName.folderOf(Path.of(run.model().init())));
                Tokenizer openTokenizer = Tokenizer.open(tokenizer)) {
            OptionalInt eosId = ModelConventions.of(model, tokenizer)
                    .withTemplate(template, openTokenizer)
                    .endOfTurn(openTokenizer);
            Optional<String> evidence = eosId.isEmpty() ? Optional.empty() : evidence(model, eosId.getAsInt());
            if (evidence.isEmpty()) {
                return Optional.empty();
            }
            OptionalInt endOfText = openTokenizer.endOfText();
            return Optional.of(new UntrainedEos(
                    InputReport.escapeControlCharacters(openTokenizer.decode(new int[] {eosId.getAsInt()}, false)),
                    evidence.get(),
                    endOfText.isPresent()
                            && !endOfText.equals(eosId)
                            && evidence(model, endOfText.getAsInt()).isEmpty()));
        }
    }

    private static Optional<String> evidence(ModelFolder model, int token) throws IOException {
        return token < model.spec().vocabSize()
                ? UntrainedRow.find(model.spec(), model.source(), token)
                : Optional.of("is missing");
    }
}
