package org.steelworks.ops.workflow.finetune;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.steelworks.core.spec.RunKind;
import org.steelworks.ops.testkit.TinyModel;

/** Invented files for each kind of data that {@code steel finetune} accepts. */
enum SampleData {
    /** A book as Windows saves it, with a byte order mark and CRLF. */
    DOCUMENT(RunKind.PRETRAIN, "txt", "\uFEFF", "On day {n}, the ferry {event} at noon, and \"{mood}\" was said.\r"),
    TEXT_COLUMN(RunKind.PRETRAIN, "csv", "text\n", "On day {n} the ferry {event} at noon and the mood was {mood}."),
    QUESTIONS(RunKind.SFT, "csv", "question,answer\n", "Parcel {n} {event},{mood}"),
    OTHER_COLUMNS(RunKind.SFT, "csv", "id,remark,mood\n", "{n},Parcel {n} {event},{mood}"),
    CONVERSATIONS(
            RunKind.SFT,
            "jsonl",
            "",
            "{\"messages\": [{\"role\": \"user\", \"content\": \"Parcel {n} {event}\"},"
                    + " {\"role\": \"assistant\", \"content\": \"That is {mood} for {n}\"}]}"),
    PAIRS(
            RunKind.DPO,
            "jsonl",
            "",
            "{\"prompt\": \"Parcel {n} {event}\", \"chosen\": \"That is {mood}\", \"rejected\": \"Why?\"}"),
    PROMPTS(RunKind.GRPO, "jsonl", "", "{\"prompt\": \"Say {n}\", \"answer\": \"{n}\"}");

    /** The end token of {@link TinyModel}. */
    static final int END_TOKEN = 261;

    final RunKind kind;
    private final String extension;
    private final String header;
    private final String row;

    SampleData(RunKind kind, String extension, String header, String row) {
        this.kind = kind;
        this.extension = extension;
        this.header = header;
        this.row = row;
    }

    Path writeTraining(Path folder, int rows) throws IOException {
        return write(folder.resolve("data." + extension), 0, rows);
    }

    /** Writes rows that no training file has. */
    Path writeValidation(Path folder, int rows) throws IOException {
        return write(folder.resolve("own." + extension), -rows, 0);
    }

    private Path write(Path file, int from, int to) throws IOException {
        return Files.writeString(
                file,
                IntStream.range(from, to)
                        .mapToObj(i -> row.replace("{n}", Integer.toString(i))
                                .replace("{event}", i % 2 == 0 ? "came" : "broke")
                                .replace("{mood}", i % 2 == 0 ? "good" : "bad"))
                        .collect(Collectors.joining("\n", header, "\n")));
    }

    /** Makes GRPO cheap, because the completions of a random model fill its context. */
    static void shortenContext(Path model) throws IOException {
        Path config = model.resolve("config.json");
        Files.writeString(
                config, Files.readString(config).replaceFirst("(?<=\"max_position_embeddings\":)\\s*256", "80"));
    }

    /** Makes the tokenizer in a model's folder pad with its end token, as SmolLM2-135M-Instruct does. */
    static Path padWithEndToken(Path model) throws IOException {
        Path config = model.resolve("tokenizer_config.json");
        Files.writeString(
                config, Files.readString(config).replaceFirst("(\"pad_token\":\\s*)\"[^\"]+\"", "$1\"<|im_end|>\""));
        return model;
    }
}
