package org.steelworks.data.pack;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.data.document.Reject;
import org.steelworks.data.read.input.DisplayName;
import org.steelworks.data.shard.ProvenanceFile;
import org.steelworks.data.shard.ProvenanceWriter;
import org.steelworks.data.shard.ShardWriter;
import org.steelworks.data.shard.foreign.InvalidTokens;
import org.steelworks.data.shard.format.Packer;
import org.steelworks.data.shard.format.RemainderRule;

/**
 * Packs one partition of a {@link PackPlan} into a series of shards, in input order. A partition is called a process
 * because it corresponds to one of Steel-LLM's packing processes.
 */
final class PackProcess {

    /** State shared by all processes of a packing job. */
    record Shared(
            PackPlan plan,
            RejectLog quarantine,
            PackProgressTracker tally,
            PackJournal journal,
            int groupRows,
            DocumentPart part,
            EndTokenWatch endTokens,
            RowEncoder encoder) {}

    private final Shared shared;
    private final int processIndex;
    private final PackPlan.Partition partition;
    private final ShardWriter writer;
    private final ProvenanceWriter sources;
    private final Packer packer;
    /**
     * The pending documents. Steel-LLM tokenizes rows in groups and drops the whole group on an error. Under the
     * corrected rules, the group size is 1.
     */
    private final List<PackBatch.Document> group = new ArrayList<>();

    /** The start of the batch that is being written. */
    private InputPosition position;
    /** The resume point just before the pending group's first row. */
    private ResumePoint resumePoint;

    private String stopReason = "";

    PackProcess(Shared shared, int processIndex, ShardWriter writer, ProvenanceWriter sources, Packer packer) {
        this.shared = shared;
        this.processIndex = processIndex;
        this.partition = shared.plan().partitions().get(processIndex);
        this.writer = writer;
        this.sources = sources;
        this.packer = packer;
    }

    /** Packs all batches of a reader that starts at {@code from}. */
    void run(BatchReader reader, InputPosition from) throws IOException {
        position = from;
        while (!isStopped() && reader.hasNext()) {
            write(reader.next());
            shared.journal().appendReady();
        }
        for (InputFiles.Input file :
                partition.files().subList(position.file(), partition.files().size())) {
            shared.quarantine().add(new Reject(file.name(), 0, RejectLog.UNREAD_FILE + stopReason, ""));
            shared.tally().fileDone(file);
        }
        RemainderRule.Decision decision = packer.finish(shared.plan().remainder(), isStopped());
        writer.finish();
        sources.finish();
        resumePoint = resumePointAt(InputPosition.startOf(partition.files().size()));
        recordShards(partition.prefix() + ": " + decision.reason());
    }

    private void write(PackBatch batch) throws IOException {
        InputFiles.Input file = partition.files().get(position.file());
        for (int i = 0; i < batch.rows().size() && !isStopped(); i++) {
            if (group.isEmpty()) {
                resumePoint = resumePointAt(position.plus(i));
            }
            addRow(file, batch.rows().get(i));
        }
        shared.tally().blankLines(batch.blankLines());
        if (isStopped() || batch.boundary() == PackBatch.Boundary.FILE) {
            // Steel-LLM counts the accepted rows of each file, so a group never spans files.
            writeGroup(file, 0);
            position = InputPosition.startOf(position.file() + 1);
            shared.tally().fileDone(file);
        } else {
            position = position.after(batch);
            shared.tally().report(file, batch.endOffset());
        }
    }

    private void addRow(InputFiles.Input file, PackBatch.Row row) throws IOException {
        long line = position.lines() + row.number();
        if (row instanceof PackBatch.Refused refused) {
            throw new InvalidTokens(DisplayName.of(file.path()) + ", row " + line + ": " + refused.reason());
        }
        if (!(row instanceof PackBatch.Rejected) && !shared.part().contains(file, line)) {
            return;
        }
        if (row instanceof PackBatch.Omitted omitted) {
            shared.tally().addConversion(omitted.conversion());
            return;
        }
        if (row instanceof PackBatch.Rejected rejected) {
            shared.quarantine().add(new Reject(file.name(), line, rejected.reason(), rejected.excerpt()));
            if (rejected.abortsProcess()) {
                stop(file, line, rejected.reason());
            }
            return;
        }
        PackBatch.Document document = ((PackBatch.Document) row).withLineNumber(line);
        shared.endTokens().see(file, document);
        group.add(packer.tokens() == 0 ? shared.encoder().asFirst(document) : document);
        if (group.size() == shared.groupRows()) {
            writeGroup(file, line);
        }
    }

    /** Writes the group. By Steel-LLM's rules, a text that cannot be encoded stops the process. */
    private void writeGroup(InputFiles.Input file, long line) throws IOException {
        for (PackBatch.Document document : group) {
            if (document.ids() == null) {
                stop(file, line, "a text of the group holds half of a surrogate pair");
                return;
            }
        }
        long sealedCountBefore = packer.sealed();
        for (PackBatch.Document document : group) {
            try {
                ProvenanceFile.Source source = new ProvenanceFile.Source(file.name(), document.number());
                if (document.starts() == 0) {
                    sources.extend(source, packer.tokens(), document.ids().length);
                } else {
                    sources.add(source, packer.tokens(), document.ids().length, document.delimited());
                }
            } catch (IOException e) {
                throw writer.writeError(e);
            }
            packer.append(document.ids());
            shared.tally().addDocuments(document.starts(), document.ids().length);
            shared.tally().addConversion(document.conversion());
        }
        group.clear();
        if (packer.sealed() > sealedCountBefore) {
            recordShards("");
        }
    }

    private void recordShards(String remainderNote) throws IOException {
        List<ShardWriter.Sealed> sealed = writer.takeSealed();
        shared.quarantine().flush();
        shared.journal().add(sealed, resumePoint, remainderNote);
        shared.tally().addSealedShards(sealed.size());
    }

    private ResumePoint resumePointAt(InputPosition at) {
        RejectLog quarantine = shared.quarantine();
        return new ResumePoint(
                processIndex, at, packer.tokens(), shared.tally().counts(), quarantine.count(), quarantine.bytes());
    }

    private boolean isStopped() {
        return !stopReason.isEmpty();
    }

    private void stop(InputFiles.Input file, long line, String reason) throws IOException {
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
}
