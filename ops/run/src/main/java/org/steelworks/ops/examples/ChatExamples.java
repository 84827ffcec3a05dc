package org.steelworks.ops.examples;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.BufferedWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.function.BiConsumer;

/**
 * Generates the quickstart's chat data from questions about the synthetic world: SFT examples, preference pairs, and
 * prompts with the correct letter. Held-out questions appear in no other file. The output depends only on the seed.
 */
public final class ChatExamples {
    private static final int EXAMPLES = 3000;
    private static final int PAIRS = 1000;
    private static final int PROMPTS = 1000;
    private static final int HELD_OUT = 200;

    private final QuestionGenerator questionGenerator = new QuestionGenerator(World.load());
    private final CounterRandom random;
    private final Path folder;
    private final Set<String> heldOut = new HashSet<>();

    private ChatExamples(Path folder, long seed) {
        this.folder = folder;
        this.random = new CounterRandom(seed, "chat");
    }

    /** Writes the files into an existing folder, replacing files of the same names. */
    public static void write(Path folder, long seed) throws IOException {
        ChatExamples examples = new ChatExamples(folder, seed);
        examples.write("held-out", HELD_OUT, examples::fillSftRow);
        examples.write("pairs-held-out", HELD_OUT, examples::fillDpoRow);
        examples.write("prompts-held-out", HELD_OUT, examples::fillGrpoRow);
        examples.write("examples", EXAMPLES, examples::fillSftRow);
        examples.write("pairs", PAIRS, examples::fillDpoRow);
        examples.write("prompts", PROMPTS, examples::fillGrpoRow);
    }

    private void write(String name, int count, BiConsumer<ObjectNode, ExamItem> row) throws IOException {
        try (BufferedWriter out = Files.newBufferedWriter(folder.resolve(name + ".jsonl"))) {
            for (int i = 0; i < count; i++) {
                ObjectNode node = JSON.createObjectNode();
                row.accept(node, item(name.endsWith("held-out")));
                out.write(JSON.writeValueAsString(node));
                out.write('\n');
            }
        }
    }

    private ExamItem item(boolean holdOut) {
        ExamItem item = questionGenerator.exercise(random);
        while (heldOut.contains(item.deduplicationKey())) {
            item = questionGenerator.exercise(random);
        }
        if (holdOut) {
            heldOut.add(item.deduplicationKey());
        }
        return item;
    }

    private void fillSftRow(ObjectNode row, ExamItem item) {
        row.put("instruction", item.chatPrompt()).put("output", item.chatAnswer(item.answer()));
    }

    private void fillDpoRow(ObjectNode row, ExamItem item) {
        int wrong = item.wrongOption(random);
        row.put("prompt", item.chatPrompt());
        row.put("chosen", item.chatAnswer(item.answer())).put("rejected", item.chatAnswer(wrong));
    }

    private void fillGrpoRow(ObjectNode row, ExamItem item) {
        row.put("prompt", item.chatPrompt()).put("answer", item.letter());
    }
}
