package org.steelworks.data.pack;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.steelworks.core.digest.Sha256;
import org.steelworks.core.io.Disk;
import org.steelworks.data.shard.PackedWith;
import org.steelworks.data.shard.ProvenanceWriter;
import org.steelworks.data.shard.ShardFolder;
import org.steelworks.data.shard.ShardIndex;
import org.steelworks.data.shard.ShardWriter;
import org.steelworks.data.shard.TokenizerCopy;
import org.steelworks.data.shard.foreign.IndexPairing;
import org.steelworks.data.shard.foreign.InvalidTokens;
import org.steelworks.data.shard.format.Packer;
import org.steelworks.data.shard.format.TokenType;
import org.steelworks.text.tokens.InvalidTokenizer;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Packs tokenized text, or token ids that other tools wrote, into a folder of shards with an index. The result depends only on the inputs and rules,
 * not on the number of threads. An interrupted run leaves no index, and the next run resumes after the last finished
 * shard.
 */
public final class PackRun {
    /**
     * Increment this if the same inputs would produce different tokens or batches, so that an interrupted job restarts
     * instead of resuming.
     */
    private static final int RULES_VERSION = 1;

    private final PackSpec spec;
    private final Tokenizer tokenizer;
    private final InputFiles inputs;
    private final PackPlan plan;
    private final RowEncoder encoder;
    private final ShardWriter.Format format;
    private final Consumer<String> notices;
    private final Optional<String> inputWarning;

    private PackRun(PackSpec spec, Tokenizer tokenizer, InputFiles inputs, Consumer<String> notices)
            throws IOException {
        this.spec = spec;
        this.tokenizer = tokenizer;
        this.inputs = inputs;
        this.notices = notices;
        this.plan = PackPlan.of(inputs.files(), spec.rules());
        this.encoder = new RowEncoder(spec, tokenizer, eosTokenId());
        this.format = new ShardWriter.Format(
                TokenType.forVocabulary(tokenizer.vocabularySize()),
                spec.blockLength(),
                spec.shardTokens(),
                spec.shrinksSingleShard(),
                padTokenId());
        this.inputWarning = checkInputs();
    }

    /** Makes the checks that need the tokenizer, before anything is written. Returns a warning. */
    private Optional<String> checkInputs() throws IOException {
        for (InputFiles.Folder folder : inputs.folders()) {
            FolderSizeCheck.check(folder, tokenizer.vocabularySize());
        }
        for (InputFiles.Input file : inputs.files()) {
            if (file.array().isPresent()) {
                IndexPairing.check(file.array().get(), encoder.marks().eos(), tokenizer.vocabularySize());
            }
        }
        return DecodingCheck.check(inputs.files(), tokenizer);
    }

    /** Packs the inputs and discards notices. */
    public static PackReport run(PackSpec spec, Consumer<PackProgress> listener) throws IOException {
        return run(spec, listener, notice -> {});
    }

    /**
     * Packs the inputs, blocking until done. Writes and reports on the calling thread.
     *
     * @param notices receives immediate notices about reused or repeated work and about low disk space
     * @throws IOException if an input, the tokenizer or the output folder is unusable, in which case nothing is
     *     published
     */
    public static PackReport run(PackSpec spec, Consumer<PackProgress> listener, Consumer<String> notices)
            throws IOException {
        InputFiles inputs = InputFiles.of(spec);
        if (spec.endToken().isEmpty()) {
            return run(spec, spec.tokenizer(), inputs, listener, notices);
        }
        Path changed = Files.createTempDirectory("steel-tokenizer-");
        try {
            TokenizerCopy.writeWithEnd(spec.tokenizer(), spec.endToken().get(), changed);
            return run(spec, changed, inputs, listener, notices);
        } finally {
            Disk.delete(changed);
        }
    }

    private static PackReport run(
            PackSpec spec,
            Path tokenizerFolder,
            InputFiles inputs,
            Consumer<PackProgress> listener,
            Consumer<String> notices)
            throws IOException {
        try (Tokenizer tokenizer = Tokenizer.open(tokenizerFolder)) {
            return new PackRun(spec, tokenizer, inputs, notices).pack(tokenizerFolder, listener);
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    /** Returns a digest of the input files' names, sizes and times. */
    public static String inputStamp(PackSpec spec) throws IOException {
        InputFiles inputs = InputFiles.of(spec);
        return new InputDigests(PackPlan.of(inputs.files(), spec.rules())).all();
    }

    private String optionsDigest(String tokenizerDigest) throws IOException {
        // Without a prefix, this is the digest of earlier releases, whose documents had none.
        return Sha256.of(List.of(RULES_VERSION, spec.rules(), format, tokenizerDigest, eosTokenId())
                + String.join(" ", spec.inputArguments())
                + (!encoder.prefix().isEmpty() && plan.hasText() ? encoder.prefix() : ""));
    }

    private PackReport pack(Path tokenizerFolder, Consumer<PackProgress> listener) throws IOException {
        ShardFolder folder = ShardFolder.open(spec.out(), tokenizerFolder);
        if (tokenizer.earlierDigest().equals(tokenizer.digest())
                || !PackJournal.beganWith(folder, optionsDigest(tokenizer.earlierDigest()))) {
            return pack(folder, listener);
        }
        notices.accept(spec.out() + ": an earlier release began these shards, so they are finished without the tokens"
                + " that only tokenizer_config.json lists. To use those tokens, pack into another folder");
        try (Tokenizer earlier = Tokenizer.openWithoutListedTokens(tokenizerFolder)) {
            return new PackRun(spec, earlier, inputs, notices).pack(folder, listener);
        }
    }

    private PackReport pack(ShardFolder folder, Consumer<PackProgress> listener) throws IOException {
        String optionsDigest = optionsDigest(tokenizer.digest());
        InputDigests stamps = new InputDigests(plan);
        try (PackJournal journal = new PackJournal(folder, optionsDigest, plan, stamps)) {
            try {
                recover(folder, journal);
                long writtenBytes = journal.shards().stream()
                        .mapToLong(shard -> shard.header().fileBytes())
                        .sum();
                new DiskSpaceCheck(spec, inputs, encoder, format.type())
                        .check(Disk.freeBytes(spec.out()), writtenBytes)
                        .ifPresent(notices);
                PackReport report = write(folder, journal, listener);
                folder.publish(report.index());
                journal.close();
                folder.cleanUp();
                return report;
            } catch (IOException | RuntimeException e) {
                keepFinishedShards(folder, journal, e);
                throw e;
            }
        }
    }

    private void recover(ShardFolder folder, PackJournal journal) throws IOException {
        folder.recover();
        if (inputs.bytes() == 0) {
            throw new IOException(inputs.files().get(0).path()
                    + (inputs.files().size() == 1 ? ": the file is empty" : ": this file and all others are empty")
                    + "; --in takes files with one JSON object a line that has a \"text\"");
        }
        Optional<String> problem = journal.recover();
        int finishedShards = journal.shards().size();
        if (finishedShards > 0) {
            notices.accept(
                    spec.out() + ": resuming the interrupted packing after " + finishedShards + " finished shards"
                            + problem.map(reason -> "; later ones are packed again, because " + reason)
                                    .orElse(""));
        } else {
            problem.ifPresent(
                    reason -> notices.accept(spec.out() + ": the interrupted packing starts again, because " + reason));
        }
        folder.keepOnly(journal.files());
    }

    private void keepFinishedShards(ShardFolder folder, PackJournal journal, Exception failure) {
        try {
            journal.flush();
            // Refused ids were usually made by another tokenizer, so the shards before them are worthless too.
            if (journal.isEmpty() || failure instanceof InvalidTokens) {
                journal.close();
                folder.cleanUp();
            } else if (!journal.shards().isEmpty()) {
                notices.accept(journal.shards().size() + " finished shards are kept in " + folder.staging()
                        + "; run the same command to resume");
            }
        } catch (IOException | RuntimeException e) {
            failure.addSuppressed(e);
        }
    }

    private PackReport write(ShardFolder folder, PackJournal journal, Consumer<PackProgress> listener)
            throws IOException {
        ResumePoint resumePoint = journal.point();
        PackProgressTracker tally = new PackProgressTracker(
                inputs.bytes(), listener, resumePoint.counts(), journal.shards().size());
        int groupRows = spec.rules() instanceof PackRules.Original original ? original.groupRows() : 1;
        try (RejectLog quarantine = new RejectLog(folder.staging(), resumePoint)) {
            PackProcess.Shared shared = new PackProcess.Shared(
                    plan,
                    quarantine,
                    tally,
                    journal,
                    groupRows,
                    spec.part(),
                    new EndTokenWatch(tokenizer.specialTokens(), notices),
                    encoder);
            for (int process = journal.remainderNotes().size();
                    process < plan.partitions().size();
                    process++) {
                process(folder, shared, process, process == resumePoint.process() ? resumePoint : ResumePoint.START);
            }
            journal.flush();
            if (journal.shards().isEmpty()) {
                journal.clear();
                if (spec.part().argument().isPresent() && quarantine.count() == 0) {
                    throw new IOException(
                            spec.part().argument().get()
                                    + " has no document of these inputs: give a wider range. A text file is one document, and so is a file of ids without end tokens");
                }
                throw new IOException("the " + inputs.files().size() + " input files hold no document, "
                        + quarantine.count() + " rows were rejected"
                        + (quarantine.count() == 0
                                ? ""
                                : ", the first: "
                                        + quarantine.firstRejects().get(0).describe())
                        + "; --in takes files with one JSON object a line that has a \"text\""
                        + inputs.notes().stream().map(note -> "\n" + note).collect(Collectors.joining()));
            }
            return report(folder, journal, tally.counts(), quarantine);
        }
    }

    private void process(ShardFolder folder, PackProcess.Shared shared, int process, ResumePoint from)
            throws IOException {
        PackPlan.Partition partition = plan.partitions().get(process);
        int finishedShards = shared.journal().shardCount(process);
        try (BatchReader reader = new BatchReader(partition.files(), from.position(), encoder, spec.parallelism());
                ShardWriter writer = new ShardWriter(folder.staging(), partition.prefix(), format, finishedShards);
                ProvenanceWriter sources = writer.newSourceWriter(eosTokenId())) {
            Packer packer = new Packer(spec.shardTokens(), writer, finishedShards, from.tokens());
            new PackProcess(shared, process, writer, sources, packer).run(reader, from.position());
        }
    }

    private int eosTokenId() throws IOException {
        return tokenizer.endOfText().orElseThrow(() -> missingSpecialToken("eos_token", "ends each document"));
    }

    /** Returns the pad token ID, or the EOS ID if the tokenizer has none, as with Llama and Mistral. */
    private int padTokenId() throws IOException {
        return spec.padId().orElse(tokenizer.specialTokens().pad().orElse(eosTokenId()));
    }

    private InvalidTokenizer missingSpecialToken(String key, String purpose) {
        return new InvalidTokenizer(tokenizer + ": names no " + key + ", which " + purpose + "; set \"" + key
                + "\" in tokenizer_config.json to a token of its vocabulary, or give --end-token");
    }

    private PackReport report(
            ShardFolder folder, PackJournal journal, PackProgressTracker.Counts counts, RejectLog quarantine)
            throws IOException {
        boolean recordsPrefix = tokenizer.promptPrefix().length > 0
                && !encoder.usesSteelLlmRules()
                && counts.conversion().tokens() == 0;
        ShardIndex index = new ShardIndex(
                spec.blockLength(),
                tokenizer.digest(),
                tokenizer.vocabularySize(),
                padTokenId(),
                eosTokenId(),
                tokenizer.bos().orElse(-1),
                recordsPrefix ? encoder.prefix() : null,
                counts.documents(),
                journal.shards());
        List<String> notes = new ArrayList<>(inputs.notes());
        notes.addAll(quarantine.notes());
        if (!encoder.usesSteelLlmRules()) {
            notes.addAll(inputs.partialSkips());
        }
        notes.addAll(counts.conversion().notes(eosTokenId()));
        spec.part().argument().ifPresent(part -> notes.add("left out the documents outside " + part));
        notes.addAll(journal.remainderNotes());
        if (counts.conversion().tokens() > 0) {
            notes.addAll(ConversionSummary.notes(folder.staging(), index, counts.tokens(), tokenizer, encoder.marks()));
        }
        inputWarning.ifPresent(notes::add);
        if (counts.conversion().tokens() > 0
                && !encoder.prefix().isEmpty()
                && PackedWith.of(folder.staging().toString(), index, false)
                        .lacksBos(encoder.prefix().get(0))) {
            notes.add("warning: the converted documents do not begin with the BOS token that this tokenizer adds to"
                    + " prompts, and keep their ids; if the model needs that token, pack their text instead");
        }
        boolean onlyIds = counts.tokens()
                == counts.conversion().tokens() + counts.conversion().endsAdded();
        return new PackReport(
                index,
                counts.documents(),
                counts.tokens(),
                counts.blankLines(),
                quarantine.count(),
                quarantine.firstRejects(),
                onlyIds ? "no text was tokenized" : tokenizer.engine(),
                notes);
    }
}
