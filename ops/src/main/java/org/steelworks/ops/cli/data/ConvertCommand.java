package org.steelworks.ops.cli.data;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.steelworks.core.hub.DataPart;
import org.steelworks.data.clean.flow.InputSet;
import org.steelworks.data.clean.flow.PrepareSpec;
import org.steelworks.data.finetune.convert.DatasetConverter;
import org.steelworks.data.finetune.convert.FineTuningDataset;
import org.steelworks.data.read.format.RawFormat;
import org.steelworks.data.read.record.ReadingRules;
import org.steelworks.data.read.record.TextField;
import org.steelworks.ops.cli.console.DataArguments;
import org.steelworks.ops.cli.console.HubArguments;
import org.steelworks.ops.cli.console.Invocation;
import org.steelworks.ops.jobs.prepare.CleaningRecipe;
import org.steelworks.ops.jobs.prepare.LocalPrepare;
import org.steelworks.ops.jobs.prepare.WanjuanLanguages;
import org.steelworks.text.encoding.Encoding;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * {@code steel convert}: converts raw datasets to documents without cleaning them, and fine-tuning datasets to
 * examples.
 */
@Command(
        name = "convert",
        description = {
            "Convert raw datasets to JSONL documents or to fine-tuning examples.",
            "Each document is one line {\"text\": …}."
        },
        mixinStandardHelpOptions = true)
public final class ConvertCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Option(
            names = "--format",
            required = true,
            paramLabel = "FORMAT",
            description = "Input format: ${COMPLETION-CANDIDATES}. auto detects the format of each file from its"
                    + " content.",
            completionCandidates = ConvertFormatNames.class)
    private String format;

    @Option(
            names = "--in",
            required = true,
            arity = "1..*",
            paramLabel = "PATH",
            converter = DataArguments.PathOrHub.class,
            description = "Files and folders of the dataset." + DataArguments.HELP)
    private List<Path> in;

    @Option(names = "--out", required = true, paramLabel = "D", description = "Output folder.")
    private Path out;

    @Option(
            names = "--text-field",
            paramLabel = "KEY",
            description = "Key or column that holds a record's text (default: ${DEFAULT-VALUE}). Use dots for nested"
                    + " keys. With a comma-separated list, the first key that a record has is used.")
    private String textField = TextField.TEXT.name();

    @Mixin
    private TextOptions textOptions;

    @Option(
            names = "--tokenizer",
            paramLabel = "DIR",
            converter = HubArguments.Tokenizer.class,
            description = "Tokenizer for the length filter of infinity-instruct, which keeps only short conversations.")
    private Path tokenizer;

    @Option(names = "--compat", description = "Reproduce Steel-LLM's conversion, including its bugs.")
    private boolean compat;

    @Option(
            names = "--threads",
            paramLabel = "T",
            description = "Number of batches converted in parallel (default: the number of CPU cores).")
    private int threads = Runtime.getRuntime().availableProcessors();

    @Option(names = "--json", description = "Print the report as JSON.")
    private boolean json;

    @Override
    public Integer call() throws IOException {
        ReadingRules rules = compat ? ReadingRules.COMPAT : ReadingRules.CORRECTED;
        Optional<FineTuningDataset> tuningDataset = FineTuningDataset.of(format);
        boolean usesSplits = tuningDataset.isEmpty()
                && ConvertFormatNames.parseRawFormat(format).isGeneric()
                && !compat;
        in = DataArguments.local(spec, in, usesSplits ? DataPart.Kind.TEXT : DataPart.Kind.ALL, out);
        if (tuningDataset.isPresent()) {
            Encoding requestedEncoding = textOptions.read().encoding();
            Encoding encoding = requestedEncoding == null ? Encoding.UTF_8 : requestedEncoding;
            var request = new DatasetConverter.Request(tuningDataset.get(), in, out, rules, encoding);
            TuningConversionRunner.print(spec, TuningConversionRunner.run(spec, request, tokenizer), out, json);
            return 0;
        }
        PrepareSpec prepareSpec = PrepareSpec.of(inputSets(ConvertFormatNames.parseRawFormat(format)), out, threads)
                .withRules(rules);
        try (LocalPrepare local = Invocation.of(spec).preprocessing()) {
            int exitCode =
                    PrepareRunner.print(spec, PrepareRunner.run(spec, local, prepareSpec, "converting"), out, json);
            // Steel-LLM's rules may drop every record, which is not an error here
            return compat ? 0 : exitCode;
        }
    }

    /** Returns one input set, except for WanJuan, which gets one per language folder. */
    private List<InputSet> inputSets(RawFormat rawFormat) throws IOException {
        Map<String, List<Path>> paths = rawFormat == RawFormat.WANJUAN
                ? WanjuanLanguages.of(outputName(rawFormat), in)
                : Map.of(outputName(rawFormat), in);
        CleaningRecipe emptyRecipe = CleaningRecipe.none();
        return paths.entrySet().stream()
                .map(set -> new InputSet(
                        set.getKey(),
                        set.getValue(),
                        rawFormat,
                        new TextField(textField),
                        textOptions.read(),
                        emptyRecipe.operators(),
                        emptyRecipe.digest()))
                .toList();
    }

    /** Returns Steel-LLM's output file name for a format, or "documents" for formats that it does not convert. */
    private static String outputName(RawFormat format) {
        return switch (format) {
            case BAIKE, BAIKE_FULL -> "processed_baidu_baike";
            case BAIDU_QA -> "processed_baidu_QA";
            case BELLE_INSTRUCTION -> "processed_BELLE";
            case BELLE_CONVERSATION -> "processed_BELLE_conversations";
            case MOSS -> "processed_moss";
            case FIREFLY -> "processed_firefly";
            case ZHIHU -> "processed_zhihu";
            case WIKI -> "processed_wiki_cn";
            case WANJUAN -> "processed_wanjuan";
            case SKYPILE -> "processed_skypile";
            case STARCODER -> "processed_starcode";
            case JSONL, TXT, TXT_LINES, RECORDS, DOCUMENT, PAGE, OFFICE, WARC, AUTO -> "documents";
        };
    }
}
