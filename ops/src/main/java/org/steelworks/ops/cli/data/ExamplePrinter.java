package org.steelworks.ops.cli.data;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.Arrays;
import java.util.List;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.data.finetune.example.ExamplePreview;
import org.steelworks.data.finetune.row.EpisodeRow;
import org.steelworks.data.finetune.row.InputReport;
import org.steelworks.ops.cli.console.SampleText;
import org.steelworks.text.tokens.Tokenizer;

/** Prints fine-tuning examples, either as text with the target tokens marked, or as ids and labels. */
record ExamplePrinter(Tokenizer tokenizer, PrintWriter out) {
    /** PyTorch's label for a token that is masked from the loss. */
    private static final int IGNORE_INDEX = -100;

    private static final List<String> PAIR_LABELS = List.of("chosen", "rejected");

    void printText(ExamplePreview.Sample example) throws IOException {
        boolean isPair = example.rows().size() > 1;
        for (int i = 0; i < example.rows().size(); i++) {
            int[] row = example.rows().get(i);
            long targetTokens = Arrays.stream(row).filter(MarkedToken::isTarget).count();
            boolean isBarePrompt = targetTokens == 0 && example.fields() == null;
            out.println("── "
                    + InputReport.escapeControlCharacters(example.file().toString()) + ", line " + example.line()
                    + (isPair ? ", " + PAIR_LABELS.get(i) : "")
                    + (example.isTrain() ? "" : ", held out") + ": " + row.length + " tokens, "
                    + (isBarePrompt ? "a prompt whose answer the student samples" : targetTokens + " in the loss"));
            if (row.length > 0) {
                out.println(SampleText.escaped(ExamplePreview.withLossMarkers(tokenizer, row)));
            }
        }
        if (example.fields() != null) {
            printFields(example.fields(), example.rows().get(0).length > 0);
        }
    }

    private void printFields(String fields, boolean hasPrompt) throws IOException {
        ObjectNode row = (ObjectNode) new ObjectMapper().readTree(fields);
        if (!EpisodeRow.isIn(row)) {
            out.println("── reward input: " + SampleText.escaped(fields));
            return;
        }
        if (!hasPrompt) {
            EpisodeRow.of(row)
                    .messages()
                    .forEach(message -> out.println(SampleText.escaped(message.role() + ": " + message.text())));
        }
        out.println("── the environment adds its first observation and its tools after the reset "
                + SampleText.escaped(row.path(EpisodeRow.RESET).toString()));
        out.println("── reward input: "
                + SampleText.escaped(row.without(EpisodeRow.FIELD).toString()));
    }

    void printJson(ExamplePreview.Sample example) {
        ObjectNode line = JsonNodeFactory.instance.objectNode();
        addIdsAndLabels(line, "", example.rows().get(0));
        if (example.rows().size() > 1) {
            addIdsAndLabels(line, "rejected_", example.rows().get(1));
        }
        line.put("held_out", !example.isTrain());
        line.put("file", example.file().toString()).put("line", example.line());
        out.println(SampleText.escaped(line.toString()));
    }

    private static void addIdsAndLabels(ObjectNode line, String prefix, int[] row) {
        ArrayNode ids = line.putArray(prefix + "ids");
        ArrayNode labels = line.putArray(prefix + "labels");
        for (int token : row) {
            ids.add(MarkedToken.id(token));
            labels.add(MarkedToken.isTarget(token) ? MarkedToken.id(token) : IGNORE_INDEX);
        }
    }
}
