package org.steelworks.ops.run.finetune;

import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import org.steelworks.core.spec.DistillSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.eval.inference.ModelConventions;
import org.steelworks.text.tokens.Tokenizer;

/** Decides with which token the student of a teacher learns to end an answer. Blocks on disk I/O. */
final class StudentEnds {
    private StudentEnds() {}

    /**
     * Returns the tokens at which the student's export will stop, first the one that it learns. That is its template's
     * end token. If that token is untrained and the run cannot train it, the end-of-text token replaces it.
     *
     * @param run a fine-tuning run with a teacher
     * @param student the conventions that the run gives its model
     */
    static List<Integer> of(RunSpec.Training run, ModelConventions student) throws IOException {
        Path tokenizer = student.tokenizer().orElseThrow();
        boolean isReplaced = !canTrainEndToken(run)
                && UntrainedEos.of(run, student.template().orElseThrow(), tokenizer)
                        .filter(UntrainedEos::plainEosTrained)
                        .isPresent();
        try (Tokenizer opened = Tokenizer.open(tokenizer)) {
            OptionalInt endOfTurn = student.endOfTurn(opened);
            Set<Integer> ids = new LinkedHashSet<>();
            (isReplaced ? opened.endOfText() : endOfTurn).ifPresent(ids::add);
            // Other programs know only the listed tokens.
            student.endTokens(opened).stream()
                    .filter(student.listedEnds()::contains)
                    .forEach(ids::add);
            if (isReplaced) {
                endOfTurn.ifPresent(ids::remove);
            }
            return List.copyOf(ids);
        }
    }

    /**
     * LoRA freezes the LM head. Of the losses, only the forward KL and the cross-entropy of given answers raise a token
     * that the student finds very unlikely.
     */
    private static boolean canTrainEndToken(RunSpec.Training run) {
        DistillSpec distill = run.train().distill().orElseThrow();
        return !run.model().spec().hasLora()
                && (distill.beta() == 0 || (distill.weight() < 1 && distill.onPolicy() < 1));
    }
}
