package org.steelworks.ops.cli.data;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.HubArguments;
import org.steelworks.ops.cli.console.Invocation;
import org.steelworks.ops.cli.console.Streams;
import org.steelworks.text.tokens.Tokenizer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code steel tokenize}: converts between text and token ids, line by line. */
@Command(
        name = "tokenize",
        description = "Encode text to token IDs, or decode token IDs with --decode.",
        mixinStandardHelpOptions = true,
        footer = {
            "",
            "Reads JSON lines from standard input, {\"text\": …} or with --decode {\"ids\": […]}, and"
                    + " writes JSON lines to standard output. Stops at the first invalid line."
        })
public final class TokenizeCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Option(
            names = "--tokenizer",
            required = true,
            paramLabel = "DIR",
            converter = HubArguments.Tokenizer.class,
            description = HubArguments.TOKENIZER_HELP)
    private Path tokenizer;

    @Option(names = "--decode", description = "Decode token IDs to text. Special tokens are included.")
    private boolean decode;

    @Option(
            names = "--threads",
            paramLabel = "T",
            description = "Number of tokenizer threads (default: the number of CPU cores).")
    private int threads = Runtime.getRuntime().availableProcessors();

    @Override
    public Integer call() throws IOException {
        if (!Files.isDirectory(tokenizer)) {
            throw new NoSuchFileException(
                    tokenizer + ": there is no such folder; give one with tokenizer.json with --tokenizer");
        }
        if (threads < 1) {
            throw new CommandFailure(CommandFailure.USAGE, "--threads " + threads + ": at least one thread is needed");
        }
        Streams streams = Invocation.of(spec).streams();
        try (Tokenizer loadedTokenizer = Tokenizer.open(tokenizer);
                JsonlTokenizer lines = new JsonlTokenizer(loadedTokenizer, decode, threads)) {
            Invocation.of(spec).note(loadedTokenizer.engine());
            lines.run(streams.in(), streams.out());
        }
        return 0;
    }
}
