package org.steelworks.ops.workflow.finetune;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.steelworks.core.hub.DataPart;
import org.steelworks.core.spec.RunKind;
import org.steelworks.data.finetune.example.DataLayout;

/**
 * The user's data, and the kind of run that it calls for.
 *
 * @param barePrompts whether the data has prompts without answers, which a student answers for its teacher
 */
record DetectedData(DocumentReader documents, DataLayout layout, RunKind kind, boolean barePrompts) {
    /** Downloads the training data, and prints the roles of its columns. */
    static DetectedData detect(DraftReader reader) throws IOException {
        Request request = reader.request();
        DocumentReader documents = new DocumentReader(request.reading(), reader.console()::println);
        List<Path> data = reader.console()
                .localData(request.data(), DataPart.Kind.TRAIN, reader.folder().split());
        // The rows of an environment need no text from which to detect their columns.
        DataLayout layout = request.hasEnvironment()
                ? new DataLayout(data, DataLayout.Content.QUESTIONS, request.columns())
                : documents.detect(data, request.columns(), !request.reward().isEmpty());
        boolean barePrompts = request.hasTeacher() && layout.hasOnlyPrompts();
        if (barePrompts) {
            layout = documents.detect(data, request.columns(), true);
        }
        layout.roles().lines().forEach(reader.console()::println);
        return new DetectedData(documents, layout, kindOf(request, layout.content()), barePrompts);
    }

    /** Downloads the user's own held-out data, if there is any. */
    List<Path> validation(DraftReader reader) throws IOException {
        List<Path> paths = reader.console()
                .localData(
                        reader.request().validation(),
                        DataPart.Kind.VALIDATION,
                        reader.folder().split());
        documents.refuseTokens(paths);
        return paths;
    }

    /** Says what the data holds. */
    String description() {
        if (kind.hasRewards()) {
            return "prompts with a reward";
        }
        if (barePrompts) {
            return "prompts without answers";
        }
        return switch (layout.content()) {
            case DOCUMENTS -> "plain text";
            case PAIRS -> "preference pairs";
            case CONVERSATIONS -> "conversations";
            case QUESTIONS -> "questions with answers";
        };
    }

    private static RunKind kindOf(Request request, DataLayout.Content content) {
        if (request.reward().isEmpty() && !request.hasEnvironment()) {
            return switch (content) {
                case DOCUMENTS -> RunKind.PRETRAIN;
                case PAIRS -> RunKind.DPO;
                case QUESTIONS, CONVERSATIONS -> RunKind.SFT;
            };
        }
        if (content == DataLayout.Content.DOCUMENTS) {
            throw new IllegalArgumentException(
                    "--reward needs prompts, but the data is plain text: give a table with a prompt column, or omit --reward");
        }
        return RunKind.GRPO;
    }
}
