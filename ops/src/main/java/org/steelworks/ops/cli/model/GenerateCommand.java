package org.steelworks.ops.cli.model;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.Thinking;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.eval.inference.ModelChoice;
import org.steelworks.eval.inference.TextGenerator;
import org.steelworks.gpu.generate.Completion;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.HubArguments;
import org.steelworks.ops.cli.console.Invocation;
import org.steelworks.text.chat.ChatMessage;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code steel generate}: continues a text or token ids. */
@Command(
        name = "generate",
        description = "Generate text with a model (inference).",
        mixinStandardHelpOptions = true,
        footer = {
            "",
            "With --prompt, the text is streamed to standard output. With --ids, the output is one JSON"
                    + " object per prompt, whose ids are the new tokens. --prompt - reads the prompt from standard"
                    + " input.",
            "--chat formats the prompt with the model's chat template. Special tokens in the prompt are"
                    + " treated as plain text with --chat, and as special tokens without it."
        })
public final class GenerateCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Mixin
    private ModelArgument model;

    @Option(
            names = "--tokenizer",
            paramLabel = "DIR",
            converter = HubArguments.Tokenizer.class,
            description = "Tokenizer folder or Hugging Face Hub name (default: the model's own tokenizer).")
    private Path tokenizer;

    @ArgGroup(multiplicity = "1")
    private Prompt prompt;

    private static final class Prompt {
        @Option(names = "--prompt", paramLabel = "TEXT", description = "Text to continue.")
        private String text;

        @Option(
                names = "--ids",
                paramLabel = "F",
                description = "Token IDs to continue: a JSON file, or a safetensors file with input_ids.")
        private Path ids;
    }

    @Option(names = "--chat", description = "Treat the prompt as a user message and generate the assistant's answer.")
    private boolean chat;

    @Option(names = "--system", paramLabel = "TEXT", description = "System prompt for --chat.")
    private String system;

    @Option(
            names = "--max-new-tokens",
            paramLabel = "N",
            description = "Maximum number of tokens to generate (default: ${DEFAULT-VALUE}).")
    private int maxNewTokens = 512;

    @Option(names = "--ignore-eos", description = "Do not stop at end-of-sequence (EOS) tokens.")
    private boolean ignoreEos;

    @Option(names = "--stop-id", paramLabel = "ID", description = "Also stop after this token; may be repeated.")
    private List<Integer> stopIds = new ArrayList<>();

    @Mixin
    private SamplingOptions sampling;

    @Mixin
    private BaseOption base;

    @Mixin
    private ThinkingOption thinking;

    @Mixin
    private InferenceOptions device;

    @Option(names = "--json", description = "Print JSON with the token IDs and the text.")
    private boolean json;

    @Override
    public Integer call() throws IOException {
        if (prompt.ids != null && (chat || system != null)) {
            throw new CommandFailure(
                    CommandFailure.USAGE, "--chat and --system need --prompt; --ids are used unchanged");
        }
        if (!chat && thinking.mode() != Thinking.AUTO) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    "--thinking is a setting of the chat template: use it with --chat and --prompt");
        }
        sampling.check();
        List<int[]> prompts = prompt.ids == null ? List.of() : PromptIds.read(prompt.ids);
        ModelChoice choice = new ModelChoice(model.path(), tokenizer, base.folder(), thinking.mode());
        try (LanguageModel languageModel = LanguageModel.load(choice, device.modelDeviceOnAllCores())) {
            languageModel.notes().forEach(spec.commandLine().getErr()::println);
            TextGenerator generator = new TextGenerator(languageModel);
            Set<Integer> stops = ignoreEos ? Set.of() : chat ? generator.chatStopIds() : generator.defaultStopIds();
            Set<Integer> allStops = new HashSet<>(stops);
            allStops.addAll(stopIds);
            TextGenerator.Settings settings = new TextGenerator.Settings(
                    maxNewTokens, sampling.of(languageModel.conventions().sampling()), Set.copyOf(allStops));
            if (prompt.ids == null) {
                continueText(generator, settings, languageModel.spec());
            } else {
                for (int[] ids : prompts) {
                    print(
                            generator.generateFromIds(ids, settings, piece -> {}, () -> false),
                            languageModel.hasTokenizer());
                }
            }
        }
        return 0;
    }

    private void continueText(TextGenerator generator, TextGenerator.Settings settings, ModelSpec architecture)
            throws IOException {
        String text = prompt.text.equals("-")
                ? new String(Invocation.of(spec).streams().in().readAllBytes(), StandardCharsets.UTF_8)
                : prompt.text;
        PrintWriter out = spec.commandLine().getOut();
        Consumer<String> onText = json
                ? piece -> {}
                : piece -> {
                    out.print(piece);
                    out.flush();
                };
        TextGenerator.Result result = chat
                ? generator.chat(conversation(text), settings, onText, () -> false)
                : generator.complete(text, settings, onText, () -> false);
        if (json) {
            print(result, true);
        } else {
            out.println();
            out.flush();
        }
        if (result.finishReason() == Completion.FinishReason.MAX_POSITIONS) {
            spec.commandLine()
                    .getErr()
                    .println("the model's context length is reached (" + architecture.maxPositionsKey() + ")");
        }
    }

    private List<ChatMessage> conversation(String text) {
        ChatMessage user = new ChatMessage("user", text);
        return system == null ? List.of(user) : List.of(new ChatMessage("system", system), user);
    }

    private void print(TextGenerator.Result result, boolean hasText) {
        ObjectNode node = JsonNodeFactory.instance.objectNode();
        ArrayNode promptIds = node.putArray("prompt_ids");
        result.promptIds().forEach(promptIds::add);
        ArrayNode ids = node.putArray("ids");
        result.ids().forEach(ids::add);
        if (hasText) {
            node.put("text", result.text());
        }
        node.put("finish_reason", result.finishReason().name().toLowerCase(Locale.ROOT));
        spec.commandLine().getOut().println(node);
    }
}
