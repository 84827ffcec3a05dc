package org.steelworks.ops.cli.data;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.Callable;
import org.steelworks.core.hub.DataPart;
import org.steelworks.core.io.Disk;
import org.steelworks.core.s3.S3Url;
import org.steelworks.data.pack.DocumentPart;
import org.steelworks.data.pack.PackReport;
import org.steelworks.data.pack.PackRules;
import org.steelworks.data.pack.PackRun;
import org.steelworks.data.pack.PackSpec;
import org.steelworks.data.pack.SourceSet;
import org.steelworks.data.read.format.FieldRule;
import org.steelworks.data.shard.ShardIndex;
import org.steelworks.data.shard.ShardInspect;
import org.steelworks.data.shard.foreign.IdType;
import org.steelworks.ops.cli.console.DataArguments;
import org.steelworks.ops.cli.console.HubArguments;
import org.steelworks.ops.cli.console.Invocation;
import org.steelworks.ops.cli.console.ProgressLine;
import org.steelworks.ops.cli.console.S3Arguments;
import org.steelworks.ops.cli.console.SampleText;
import org.steelworks.ops.cli.recipe.EndTokenRule;
import org.steelworks.ops.remote.s3.S3Output;
import org.steelworks.text.tokens.Tokenizer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code steel pack}: tokenizes documents and packs them into training shards. */
@Command(
        name = "pack",
        description = "Tokenize documents, or convert token files, into shards for pretraining.",
        mixinStandardHelpOptions = true)
public final class PackCommand implements Callable<Integer> {
    /** The number of packing processes that Steel-LLM used. */
    private static final int STEEL_LLM_PROCESSES = 64;

    private static final int STEEL_LLM_GROUP_ROWS = 10_000;

    @Spec
    private CommandSpec spec;

    @Option(
            names = "--in",
            arity = "1..*",
            paramLabel = "PATH",
            converter = DataArguments.PathOrUrl.class,
            description =
                    "Files and folders of text, or of token ids (Megatron, llm.c, nanoGPT, .npy, a column input_ids),"
                            + " local or as s3:// URLs." + DataArguments.HELP)
    private List<Path> in = new ArrayList<>();

    @Option(
            names = "--tokenizer",
            paramLabel = "DIR",
            converter = HubArguments.Tokenizer.class,
            description = HubArguments.TOKENIZER_HELP)
    private Path tokenizer;

    @Option(
            names = "--out",
            paramLabel = "D",
            converter = S3Arguments.PathOrUrl.class,
            description = "Output folder or s3:// URL for the shards and their index.")
    private Path out;

    @Option(
            names = "--block",
            paramLabel = "N",
            description = "Tokens per block: the sequence length plus one (default: ${DEFAULT-VALUE}).")
    private int block = 2049;

    @Option(
            names = "--blocks-per-shard",
            paramLabel = "K",
            description = "Blocks per shard (default: 16384, or fewer if all text fits into one shard).")
    private int blocksPerShard = PackSpec.AUTO_SIZE;

    @Mixin
    private InputOptions inputOptions;

    @Option(
            names = "--token-type",
            paramLabel = "uint16|uint32",
            description = "Type of the ids in token files without a header, such as nanoGPT's and OLMo's.")
    private String tokenType;

    @Option(
            names = "--end-token",
            paramLabel = "TOKEN",
            description =
                    "Text or id of the special token that ends each document (default: the tokenizer's eos_token).")
    private String endToken;

    @Option(
            names = "--no-bos",
            description = "Do not begin documents with the BOS token that the tokenizer adds to prompts.")
    private boolean noBos;

    @Option(
            names = "--part",
            paramLabel = "FROM-TO",
            description = "Pack only a fixed random part of the documents, in percent: for example, 0-99 for training"
                    + " and 99-100 for validation (default: all).")
    private String part;

    @Option(names = "--compat", description = "Reproduce Steel-LLM's packing: its order, remainder handling and bugs.")
    private boolean compat;

    @Option(
            names = "--set",
            paramLabel = "NAME",
            description = "Dataset layout, which selects the text field and, with --compat, the file names: chat, sky,"
                    + " starcode, wanjuan_zh or wanjuan_en (default: ${DEFAULT-VALUE}).")
    private String set = "chat";

    @Option(
            names = "--processes",
            paramLabel = "N",
            description =
                    "With --compat: number of Steel-LLM packing processes to emulate (default: ${DEFAULT-VALUE}).")
    private int processes = STEEL_LLM_PROCESSES;

    @Option(
            names = "--threads",
            paramLabel = "T",
            description = "Number of tokenizer threads (default: the number of CPU cores).")
    private int threads = Runtime.getRuntime().availableProcessors();

    @Option(names = "--json", description = "Print the result as JSON.")
    private boolean json;

    @Override
    public Integer call() throws IOException {
        if (in.isEmpty() || tokenizer == null || out == null) {
            throw new ParameterException(
                    spec.commandLine(), "missing options: give --in PATH, --tokenizer DIR and --out D");
        }
        if (!Files.isDirectory(tokenizer)) {
            throw new NoSuchFileException(
                    tokenizer + ": there is no such folder; give one with tokenizer.json with --tokenizer");
        }
        Optional<S3Url> url = S3Url.fromPath(out);
        in = DataArguments.local(spec, in, DataPart.Kind.TEXT, url.isPresent() ? null : out);
        if (url.isPresent()) {
            packToS3(url.get());
        } else {
            print(pack(packSpec(out)), out.toString());
        }
        return 0;
    }

    /** The report is stored beside the shards until they are uploaded, so that a repeated command only has to finish the upload. */
    private void packToS3(S3Url url) throws IOException {

        PackReport report;
        try (S3Output output = new S3Output(url);
                S3Arguments.Progress progress = new S3Arguments.Progress(spec, "uploading")) {
            PackSpec packSpec = packSpec(output.path());
            String commandKey = List.of(
                            PackRun.inputStamp(packSpec),
                            tokenizer.toAbsolutePath(),
                            block,
                            blocksPerShard,
                            compat,
                            set,
                            processes)
                    + String.join(" ", packSpec.inputArguments())
                    + (noBos ? " --no-bos" : "");
            Path reportFile = Path.of(output.path() + ".report");
            if (output.claimFolder(commandKey)) {
                spec.commandLine()
                        .getErr()
                        .println("resuming the upload of the shards that this command packed earlier");
                report = JSON.readValue(reportFile.toFile(), PackReport.class);
            } else {
                if (Files.exists(output.path().resolve(ShardIndex.FILE))) {
                    // a killed process left shards without a record of the command that wrote them
                    output.clear();
                }
                report = pack(packSpec);
                Disk.sync(Files.write(reportFile, JSON.writeValueAsBytes(report)));
            }
            output.publishFolder(commandKey, progress);
        }
        print(report, url.toString());
    }

    private PackSpec packSpec(Path folder) throws IOException {
        FieldRule fields = SourceSet.of(set).fields();
        PackRules rules = compat
                ? new PackRules.Original(SourceSet.of(set), processes, STEEL_LLM_GROUP_ROWS)
                : new PackRules.Corrected(fields);
        return new PackSpec(
                S3Arguments.local(spec, in),
                tokenizer,
                folder,
                block,
                blocksPerShard,
                rules,
                threads,
                OptionalInt.empty(),
                inputOptions.read(),
                Optional.ofNullable(tokenType).map(IdType::ofOption),
                Optional.ofNullable(endToken),
                part == null ? DocumentPart.ALL : DocumentPart.parse(part),
                !noBos);
    }

    private PackReport pack(PackSpec packSpec) throws IOException {
        try (ProgressLine progress = Invocation.of(spec).progress("packing")) {
            return PackRun.run(
                    packSpec,
                    update -> progress.show(
                            update.bytesRead(),
                            update.bytesTotal(),
                            () -> String.format(
                                    Locale.ROOT, "%,d documents, %,d tokens", update.documents(), update.tokens())),
                    progress::println);
        }
    }

    private void print(PackReport report, String destination) {
        PrintWriter err = spec.commandLine().getErr();
        err.println(report.engine());
        report.notes().forEach(err::println);
        if (report.rejected() > 0) {
            err.println(report.rejected() + " rows were rejected, all are in " + destination + "/quarantine.jsonl"
                    + "; the first: " + report.firstRejects().get(0).describe());
        }
        EndTokenRule.ofShards(report.index().padId(), report.index().eosId()).ifPresent(err::println);
        if (json) {
            ObjectNode node = JsonNodeFactory.instance.objectNode();
            node.put("documents", report.documents()).put("tokens", report.tokens());
            node.put("blank_lines", report.blankLines()).put("rejected", report.rejected());
            node.put("blocks", report.index().blocks())
                    .put("block_length", report.index().blockLength());
            ArrayNode shards = node.putArray("shards");
            report.index().shards().forEach(shard -> shards.add(shard.file()));
            node.put("engine", report.engine());
            node.put("out", destination);
            spec.commandLine().getOut().println(node.toPrettyString());
            return;
        }
        spec.commandLine()
                .getOut()
                .println(String.format(
                        Locale.ROOT,
                        "%,d documents, %,d tokens, %,d blocks in %d shards: %s",
                        report.documents(),
                        report.tokens(),
                        report.index().blocks(),
                        report.index().shards().size(),
                        destination));
    }

    @Command(
            name = "inspect",
            description = "Print a shard's header, and its blocks as token IDs and text.",
            mixinStandardHelpOptions = true)
    int inspect(
            @Parameters(paramLabel = "F", description = "Shard file (*.bin).") Path file,
            @Option(names = "--block", paramLabel = "N", description = "Tokens per block (default: from the index).")
                    Integer blockLengthOverride,
            @Option(
                            names = "--tokenizer",
                            paramLabel = "DIR",
                            converter = HubArguments.Tokenizer.class,
                            description = "Tokenizer for decoding (default: the one next to F).")
                    Path tokenizerOverride,
            @Option(names = "--first", defaultValue = "0", paramLabel = "B", description = "First block to show.")
                    long first,
            @Option(names = "--count", defaultValue = "1", paramLabel = "N", description = "Number of blocks to show.")
                    int count,
            @Option(names = "--json", description = "Print JSON.") boolean asJson)
            throws IOException {
        if (!Files.isRegularFile(file)) {
            throw new NoSuchFileException(file + ": there is no such file; give a token file (*.bin)");
        }
        int blockLength = blockLengthOverride == null ? ShardInspect.blockLengthBeside(file) : blockLengthOverride;
        Path tokenizerFolder = tokenizerOverride == null ? ShardInspect.tokenizerBeside(file) : tokenizerOverride;
        if (!Files.isDirectory(tokenizerFolder)) {
            throw new NoSuchFileException(tokenizerFolder
                    + ": there is no such folder; give the tokenizer that made the ids with --tokenizer");
        }
        try (Tokenizer loadedTokenizer = Tokenizer.open(tokenizerFolder)) {
            show(ShardInspect.inspect(file, blockLength, loadedTokenizer, first, count), asJson);
        }
        return 0;
    }

    private void show(ShardInspect.Report report, boolean asJson) {
        ObjectNode node = JsonNodeFactory.instance.objectNode();
        node.put("file", report.file().toString()).put("bytes", report.bytes());
        node.put("type", report.header().type().name().toLowerCase(Locale.ROOT));
        node.put("chunk_size", report.header().elements());
        node.put("block_length", report.blockLength()).put("blocks", report.blocks());
        node.put("sha256", report.sha256()).put("md5_identity", report.steelLlmMd5());
        PrintWriter stdout = spec.commandLine().getOut();
        if (asJson) {
            ArrayNode shown = node.putArray("shown");
            for (ShardInspect.Block block : report.shown()) {
                ArrayNode ids = shown.addObject()
                        .put("block", block.number())
                        .put("text", block.text())
                        .putArray("ids");
                for (int id : block.ids()) {
                    ids.add(id);
                }
            }
            stdout.println(node.toPrettyString());
            return;
        }
        node.fields()
                .forEachRemaining(item -> stdout.println(String.format(
                        Locale.ROOT, "%-13s %s", item.getKey(), item.getValue().asText())));
        for (ShardInspect.Block block : report.shown()) {
            stdout.println();
            stdout.println("block " + block.number() + " ids " + java.util.Arrays.toString(block.ids()));
            stdout.println("block " + block.number() + " text " + SampleText.escaped(block.text()));
        }
    }
}
