package org.steelworks.eval.source;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.steelworks.core.spec.FieldRole;
import org.steelworks.data.finetune.column.AcceptedAnswers;
import org.steelworks.data.finetune.column.AnswerColumn;
import org.steelworks.data.finetune.example.DataLayout;
import org.steelworks.data.finetune.row.Example;
import org.steelworks.data.read.input.DatasetFolder;
import org.steelworks.data.read.input.RowFile;
import org.steelworks.data.read.input.SkippedFiles;
import org.steelworks.data.read.record.DamagedInput;
import org.steelworks.eval.task.reward.ExactMatch;
import org.steelworks.eval.task.reward.ExampleReward;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.ParsedConversation;
import org.steelworks.text.chat.Reasoning;
import org.steelworks.text.chat.ReasoningTags;

/**
 * User-supplied questions with answers, read with the formats and column rules of {@code steel finetune}. For a folder,
 * it uses the test split, or else the validation split, or else all files.
 *
 * @param questions the questions up to the limit
 * @param available the total number of questions in the files
 * @param notes which columns were used, and which rows were left out
 */
public record CustomExamples(
        List<Question> questions, long available, List<String> notes, Optional<AnswerColumn> answerColumn) {
    /**
     * @param conversation the conversation before the last answer
     * @param row all fields, with the last question in {@code prompt} and the reference in {@code answer}
     * @param pair the row as a preference pair, if it is one
     */
    public record Question(
            String location,
            ParsedConversation conversation,
            ObjectNode row,
            Optional<Example.Pair> pair,
            AcceptedAnswers accepted) {
        public List<ChatMessage> messages() {
            return conversation.messages();
        }

        Question accepting(List<String> more) {
            return new Question(location, conversation, row, pair, accepted.with(more));
        }

        /** Replaces the reference with another spelling. */
        Question expecting(String answer) {
            return new Question(
                    location, conversation, row.deepCopy().put("answer", answer), pair, accepted.map(text -> answer));
        }

        /** The reference answer as text, with its reasoning. */
        public String target() {
            JsonNode reference = row.path("answer");
            return reference.isContainerNode() ? reference.toString() : reference.asText("");
        }

        /** The reference answer without its reasoning. */
        public String expected() {
            return accepted.texts().get(0);
        }
    }

    /** Removes reasoning in a model's own tags from the references. Reading removes only {@link ReasoningTags#ANGLE}. */
    public CustomExamples withoutReasoningIn(ReasoningTags tags) {
        if (tags == ReasoningTags.ANGLE) {
            return this;
        }
        List<Question> stripped = questions.stream()
                .map(question -> new Question(
                        question.location,
                        question.conversation,
                        question.row,
                        question.pair,
                        question.accepted.map(
                                text -> Reasoning.split(text, false, tags).answer())))
                .toList();
        return new CustomExamples(stripped, available, notes, answerColumn);
    }

    /**
     * Reads and checks all rows, and keeps the first {@code limit}.
     *
     * @param columns the columns specified by the user
     */
    public static CustomExamples read(
            Path path, Map<FieldRole, String> columns, ExampleReward reward, long limit, SkippedFiles skipped)
            throws IOException {
        DatasetFolder folder = Files.isDirectory(path) ? DatasetFolder.of(path, skipped) : null;
        List<Path> files = folder == null ? List.of(path) : folder.forTest();
        if (files.isEmpty()) {
            throw noExample(path);
        }
        try {
            boolean exact = reward instanceof ExactMatch;
            DataLayout layout = DataLayout.forScoring(files, columns, !exact);
            boolean unlabelled = layout.missingLabels().isPresent() || layout.content() == DataLayout.Content.DOCUMENTS;
            if (exact && unlabelled && folder != null && folder.hasValidation()) {
                files.forEach(file -> skipped.add(file, "it has no labels, so the validation split is scored"));
                layout = DataLayout.forScoring(DataLayout.validationFiles(List.of(path)), columns, false);
            }
            if (exact && layout.missingLabels().isPresent()) {
                throw new InvalidTaskData(path + ": " + layout.missingLabels().get()
                        + "; give a labelled file, or append /validation to the name of a hub data set");
            }
            if (layout.content() == DataLayout.Content.DOCUMENTS) {
                throw new InvalidTaskData(path + ": has plain text and no answers; score it with --tasks bpb, or name"
                        + " the columns with --prompt and --answer");
            }
            return read(
                    path,
                    layout,
                    new QuestionReader(layout, reward, !columns.containsKey(FieldRole.ANSWER)),
                    new QuestionCollector(limit, exact, layout.hasClasses()),
                    skipped);
        } catch (DamagedInput e) {
            throw new InvalidTaskData(e.getMessage(), e);
        }
    }

    private static CustomExamples read(
            Path path, DataLayout layout, QuestionReader reader, QuestionCollector collector, SkippedFiles skipped)
            throws IOException {

        UnusableRows invalid = new UnusableRows();
        long rows = 0;
        for (Path source : layout.paths()) {
            RowFile file = layout.open(source);
            rows += file.forFirst(Long.MAX_VALUE, line -> {
                try {
                    Optional<Question> question = reader.read(line, file.location(line.number()));
                    if (question.isEmpty()) {
                        skipped.addPartialSkip(
                                source, "row " + line.number() + " is labelled as undesirable and is skipped");
                    } else {
                        collector.add(question.get());
                    }
                } catch (InvalidTaskData e) {
                    invalid.add(e.getMessage());
                }
            });
            file.notes().forEach(note -> skipped.addPartialSkip(source, note));
        }
        List<String> notes = new ArrayList<>(layout.roles().lines());
        notes.addAll(collector.notes());
        notes.addAll(reader.warnings());
        List<Question> questions = collector.questions();
        invalid.check(rows, "are not valid examples and are left out").ifPresent(notes::add);
        if (questions.isEmpty()) {
            throw noExample(path);
        }
        reader.requireColumns(path);
        return new CustomExamples(questions, collector.available(), notes, layout.answer());
    }

    private static InvalidTaskData noExample(Path path) {
        return new InvalidTaskData(
                path + ": has no example; give a JSON Lines, CSV, Parquet or Excel file with questions and answers");
    }
}
