package org.steelworks.eval.run;

import java.util.Optional;
import org.steelworks.core.spec.Thinking;
import org.steelworks.eval.source.ExamFolder;
import org.steelworks.eval.task.ChoiceExam;
import org.steelworks.eval.task.LetterTask;
import org.steelworks.eval.task.Style;
import org.steelworks.eval.task.reward.ExactMatch;
import org.steelworks.eval.task.reward.ExampleReward;

/**
 * How exams are asked.
 *
 * @param chat whether CMMLU is asked in a chat, as the others usually are
 * @param letters whether C-Eval is asked by letters, as CMMLU usually is
 * @param reasoned whether the model is asked to think before it answers, where the exam knows that
 * @param partial whether subjects may be missing
 * @param style whose questions; those of lm-eval are always asked by letters
 * @param split part of the exams' data to ask; empty for that which is usually asked
 * @param reward scores the answers to the user's own examples; whoever made it closes it
 * @param thinking applies to every prompt that is a chat
 */
public record PromptOptions(
        boolean chat,
        boolean letters,
        boolean reasoned,
        boolean partial,
        Style style,
        String split,
        ExampleReward reward,
        Thinking thinking) {
    /** CMMLU by letters, no reasoning, all subjects. */
    public static final PromptOptions USUAL = new PromptOptions(false, false, false);

    public PromptOptions {
        if (chat && letters) {
            throw new IllegalArgumentException(
                    "a benchmark is evaluated either in a chat or by letter probabilities: choose one");
        }
        if (style == Style.LM_EVAL && (chat || reasoned)) {
            throw new IllegalArgumentException(
                    "the lm-eval style scores letter probabilities and supports neither chat nor"
                            + " reasoning: use the style " + Style.ORIGINAL.key());
        }
    }

    /** With exact match for the user's own examples. */
    public PromptOptions(boolean chat, boolean letters, boolean reasoned, boolean partial, Style style, String split) {
        this(chat, letters, reasoned, partial, style, split, new ExactMatch(), Thinking.AUTO);
    }

    /** The usual questions of Steel-LLM's evaluation. */
    public PromptOptions(boolean chat, boolean reasoned, boolean partial) {
        this(chat, false, reasoned, partial, Style.ORIGINAL, "");
    }

    /** How an exam is asked by letters; empty where it is asked in a chat. */
    Optional<LetterTask> byLetters(ChoiceExam exam) {
        if (style == Style.ORIGINAL && !letters && (chat || exam != ChoiceExam.CMMLU)) {
            return Optional.empty();
        }
        return Optional.of(LetterTask.of(exam, style)
                .orElseThrow(() ->
                        new IllegalArgumentException(exam.key() + " is scored by letter probabilities in the style "
                                + Style.LM_EVAL.key() + " only, otherwise in a chat")));
    }

    /** What an exam's folder has to have. */
    ExamFolder.Wanted wanted(ChoiceExam exam, int fewShot) {
        String part = split.isEmpty() ? exam.split() : split;
        boolean byLetters = byLetters(exam).isPresent();
        // CMMLU's usual form has always scored the subjects that are there
        boolean lenient = exam == ChoiceExam.CMMLU && byLetters && style == Style.ORIGINAL;
        return new ExamFolder.Wanted(part, byLetters ? fewShot : 0, partial || lenient);
    }
}
