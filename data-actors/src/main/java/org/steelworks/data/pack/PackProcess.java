package org.steelworks.data.pack;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.CharacterCodingException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import org.steelworks.data.document.Reject;
import org.steelworks.data.read.LineSource;
import org.steelworks.data.read.RawFile;
import org.steelworks.data.read.format.FieldRule;
import org.steelworks.data.read.input.FormatScan;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.shard.SourceFile;
import org.steelworks.data.shard.SourceWriter;
import org.steelworks.data.shard.format.Packer;
import org.steelworks.data.shard.format.RemainderRule;
import org.steelworks.text.StrictUtf8;
import org.steelworks.text.tokens.Tokenizer;

/** Packs a list of files into one series of shards: all files by the corrected rules, one process's share by the original's. */
final class PackProcess {
    private static final long REPORT_EVERY_ROWS = 256;

    /** What is shared by the processes of one packing. */
    record Shared(PackSpec spec, OrderedEncoder encoder, RejectLog quarantine, Tally tally) {}

    private final Shared shared;
    private final Packer packer;
    private final int[] documentEnd;
    private final PackRules rules;
    private final SourceWriter sources;
    private final List<PackInput.Row> group = new ArrayList<>();
    /** Of the texts that the encoder has not handed back yet. */
    private final Deque<SourceFile.Source> encoding = new ArrayDeque<>();

    private String stopReason = "";

    /** @param documentEnd ids that follow each document */
    PackProcess(Shared shared, Packer packer, SourceWriter sources, int[] documentEnd) {
        this.sources = sources;
        this.shared = shared;
        this.packer = packer;
        this.documentEnd = documentEnd;
        this.rules = shared.spec().rules();
    }

    /** Packs the files; the result is what became of the remainder. */
    RemainderRule.Decision run(List<InputFiles.Input> files, RemainderRule remainder) throws IOException {
        for (InputFiles.Input file : files) {
            if (stopped()) {
                shared.quarantine().add(new Reject(file.name(), 0, "the file was not read: " + stopReason, ""));
            } else {
                read(file);
            }
            shared.tally().fileDone(file, packer.sealed());
        }
        shared.encoder().flush(this::append);
        RemainderRule.Decision decision = packer.finish(remainder, stopped());
        shared.tally().processDone(packer.sealed());
        return decision;
    }

    private boolean stopped() {
        return !stopReason.isEmpty();
    }

    private void read(InputFiles.Input file) throws IOException {
        if (rules instanceof PackRules.Corrected corrected) {
            try {
                PackInput.open(file, corrected.fields()).forEach(row -> take(file, row), read -> {
                    shared.tally().report(file, read, packer.sealed());
                });
            } catch (FormatScan.NotRead e) {
                shared.quarantine().add(new Reject(file.name(), 0, "the file was not read: " + e.getMessage(), ""));
            } catch (IOException e) {
                throw unreadable(file, e);
            }
            return;
        }
        RawFile.Counted counted = RawFile.open(file.path(), 0);
        InputStream in = RawFile.unpacked(file.name(), counted);
        try (LineSource lines = new LineSource(in, 0, Long.MAX_VALUE, PackInput.LONGEST_LINE, true)) {
            long blankLines = 0;
            for (RawLine line = lines.next(); line != null; line = lines.next()) {
                if (line.last()) {
                    throw new IOException(line.problem());
                }
                if (stopped()) {
                    break;
                }
                // A blank line is reported as a problem, but Steel-LLM parses it like any other row.
                row(file, line, line.problem().isEmpty() || lines.blankLines() > blankLines);
                blankLines = lines.blankLines();
                if (line.number() % REPORT_EVERY_ROWS == 0) {
                    shared.tally().report(file, counted.count(), packer.sealed());
                }
            }
        } catch (IOException e) {
            throw unreadable(file, e);
        }
        if (!stopped()) {
            release(file, 0);
        }
    }

    private static IOException unreadable(InputFiles.Input file, IOException e) {
        return new IOException(
                file.path() + ": cannot be read (" + e.getMessage() + "); repair or remove it, then pack again", e);
    }

    private void take(InputFiles.Input file, PackInput.Row row) {
        if (row.reject() != null) {
            shared.quarantine().add(row.reject());
        } else if (row.text() == null) {
            shared.tally().blankLine();
        } else {
            encode(file, row.number(), row.text());
        }
    }

    private void encode(InputFiles.Input file, long record, String text) {
        encoding.add(new SourceFile.Source(file.name(), record));
        shared.encoder().add(text, this::append);
    }

    /** One row by Steel-LLM's rules; {@code complete} is false for a line that exceeds the limit. */
    private void row(InputFiles.Input file, RawLine line, boolean complete) {
        String json = "";
        FieldRule.Row row;
        try {
            if (complete) {
                json = StrictUtf8.decode(line.bytes());
                row = rules.fields().read(json);
            } else {
                row = new FieldRule.Unusable("the line is longer than " + PackInput.LONGEST_LINE + " bytes", true);
            }
        } catch (CharacterCodingException e) {
            row = new FieldRule.Unusable("the line is not valid UTF-8", true);
        }
        if (row instanceof FieldRule.Unusable unusable) {
            shared.quarantine().add(new Reject(file.name(), line.number(), unusable.reason(), json));
            if (unusable.stops()) {
                stop(file, line.number(), unusable.reason());
            }
            return;
        }
        String text = ((FieldRule.Text) row).text();
        group.add(new PackInput.Row(text, null, line.number()));
        // The original counts the rows of a file that it accepted, so a group never spans files.
        if (group.size() == ((PackRules.Original) rules).groupRows()) {
            release(file, line.number());
        }
    }

    /** Encodes the rows held back; by the original's rules one that cannot be encoded stops the process. */
    private void release(InputFiles.Input file, long line) {
        for (PackInput.Row row : group) {
            if (Tokenizer.unpairedSurrogate(row.text()) >= 0) {
                stop(file, line, "a text of the group holds half of a surrogate pair");
                return;
            }
        }
        for (PackInput.Row row : group) {
            encode(file, row.number(), row.text() + PackRules.Original.DOCUMENT_END);
        }
        group.clear();
    }

    private void stop(InputFiles.Input file, long line, String reason) {
        stopReason = "the process stopped at " + file.name() + ", line " + line + " (" + reason + ")";
        shared.quarantine()
                .add(new Reject(
                        file.name(),
                        line,
                        "by the original's rules " + stopReason + ": " + group.size()
                                + " accepted rows before it and all rows after it were not packed",
                        ""));
        group.clear();
    }

    private void append(int[] ids) {
        int[] tokens = Arrays.copyOf(ids, ids.length + documentEnd.length);
        System.arraycopy(documentEnd, 0, tokens, ids.length, documentEnd.length);
        try {
            sources.add(encoding.remove(), packer.tokens(), tokens);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        packer.append(tokens);
        shared.tally().document(tokens.length);
    }
}
