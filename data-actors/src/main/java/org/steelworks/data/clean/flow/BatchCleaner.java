package org.steelworks.data.clean.flow;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.data.clean.OperatorFailure;
import org.steelworks.data.clean.OperatorRecipe;
import org.steelworks.data.clean.duplicates.Signatures;
import org.steelworks.data.clean.evidence.EvidenceCollector;
import org.steelworks.data.document.Document;
import org.steelworks.data.document.Reject;
import org.steelworks.data.read.input.DisplayName;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.RawParser;
import org.steelworks.data.read.record.RawRecord;
import org.steelworks.data.read.record.ReadingRules;
import org.steelworks.data.read.record.RecordParser;
import org.steelworks.data.read.unit.Quarantine;
import org.steelworks.data.read.unit.Unit;
import org.steelworks.data.read.unit.UnitTally;
import org.steelworks.text.CharBuilder;

/** Parses a batch of lines into documents and runs the recipe on them. Thread-safe. */
final class BatchCleaner {
    private static final Logger LOG = LoggerFactory.getLogger(BatchCleaner.class);

    /** The trace key of a document's index, which is relative to its unit until the units are merged. */
    static final String INDEX = "index";

    static final String KEPT = "kept";
    private static final String DROPPED_BY = "dropped_by";
    private static final String TEXT = "text";

    private final String setName;
    private final String source;
    private final RawParser parser;
    private final OperatorRecipe recipe;
    private final LongSupplier nanoClock;
    private final boolean traces;
    private final TraceHash traceHash;
    private final TraceSample sample;
    private final boolean abortFileOnMalformed;

    /**
     * @param sample selects the documents to trace, if tracing is on
     * @param nanoClock a clock such as {@code System::nanoTime}
     */
    BatchCleaner(PreparePlan plan, Unit unit, TraceSample sample, LongSupplier nanoClock) {
        this.setName = plan.set(unit).name();
        this.source = unit.file().source();
        this.parser =
                unit.file().format().parser(plan.spec().rules(), plan.set(unit).textField());
        this.recipe = plan.set(unit).recipe();
        this.nanoClock = nanoClock;
        this.traces = plan.spec().trace();
        this.traceHash = TraceHash.of(plan, unit);
        this.sample = sample;
        this.abortFileOnMalformed = plan.spec().rules() == ReadingRules.COMPAT;
    }

    CleanedBatch clean(LineBatch batch) {
        BatchBuilder builder = new BatchBuilder();
        for (RawLine line : batch.lines()) {
            RawRecord record = parser.parse(line, field -> builder.ignoredFields.merge(field, 1L, Long::sum));
            if (record instanceof RawRecord.Text text) {
                cleanOrQuarantine(builder, line, new Document(source, line.index(), text.text()));
            } else if (record instanceof RawRecord.NoText && recipe.operators().isEmpty()) {
                builder.addNullText();
            } else if (record instanceof RawRecord.NoText) {
                builder.skipped.merge("text is null", 1L, Long::sum);
            } else if (record instanceof RawRecord.Skipped skipped) {
                builder.skipped.merge(skipped.reason(), 1L, Long::sum);
            } else if (record instanceof RawRecord.Malformed malformed) {
                builder.quarantine(line, malformed.reason(), abortFileOnMalformed);
                if (abortFileOnMalformed) {
                    break;
                }
            }
        }
        return builder.result(batch);
    }

    private void cleanOrQuarantine(BatchBuilder builder, RawLine line, Document document) {
        OperatorRecipe.Outcome outcome;
        long hash = traceHash.of(document.index());
        boolean traced = traces && sample.isCandidate(hash);
        try {
            outcome = builder.measured.recipe().run(document, builder.evidence, traced);
        } catch (OperatorFailure e) {
            throw new OperatorFailure(
                    e.getMessage() + ". The document is in " + DisplayName.of(source) + ", and starts with \""
                            + DroppedText.oneLineExcerpt(document.text()) + "\"",
                    e);
        } catch (RuntimeException | StackOverflowError e) {
            // One document must not abort a long job, so quarantine it with its location and the cause.
            builder.quarantine(line, "an operator failed on the text: " + e, false);
            return;
        }
        builder.document(outcome);
        if (traced) {
            builder.traces.add(new CleanedBatch.TraceLine(hash, traceLine(outcome) + "\n"));
        }
    }

    private static void warn(EvidenceCollector.FilterFailure failure) {
        LOG.warn(
                "{} failed on {}, document {}: {}. An earlier filter had dropped this document, so the output is"
                        + " unaffected. To keep the document, skip both filters.",
                failure.filter(),
                DisplayName.of(failure.document().source()),
                failure.document().index() + 1,
                failure.cause().toString());
    }

    /** Accumulates the result of one batch. */
    private final class BatchBuilder {
        private final InstrumentedRecipe measured = new InstrumentedRecipe(recipe, nanoClock);
        private final EvidenceCollector evidence = new EvidenceCollector(recipe, BatchCleaner::warn);
        private final CharBuilder documents = new CharBuilder(0);
        private final StringBuilder quarantine = new StringBuilder();
        private final List<CleanedBatch.TraceLine> traces = new ArrayList<>();
        private final ByteArrayOutputStream signatures = new ByteArrayOutputStream();
        private final Map<String, Long> skipped = new TreeMap<>();
        private final Map<String, Long> ignoredFields = new TreeMap<>();
        private long seen;
        private long kept;
        private long quarantined;
        private boolean aborted;

        void document(OperatorRecipe.Outcome outcome) {
            seen++;
            if (outcome instanceof OperatorRecipe.Kept keptOutcome) {
                kept++;
                DocumentText.append(documents, outcome.document().text());
                if (!keptOutcome.signatures().isEmpty()) {
                    signatures.writeBytes(Signatures.record(outcome.document().index(), keptOutcome.signatures()));
                }
            }
        }

        /** Keeps a record whose text is null. Only used if the recipe has no operators. */
        void addNullText() {
            seen++;
            kept++;
            DocumentText.appendNull(documents);
        }

        void quarantine(RawLine line, String reason, boolean endsFile) {
            quarantined++;
            aborted |= endsFile;
            String message = endsFile ? reason + "; the original gives up the rest of the file" : reason;
            Reject reject = new Reject(source, line.number(), message, RecordParser.excerpt(line));
            quarantine.append(Quarantine.line(setName, reject)).append('\n');
        }

        CleanedBatch result(LineBatch batch) {
            List<RawLine> lines = batch.lines();
            UnitTally tally = new UnitTally(
                    batch.linesRead(),
                    lines.size(),
                    batch.blank(),
                    seen,
                    kept,
                    quarantined,
                    skipped,
                    ignoredFields,
                    measured.tallies());
            return new CleanedBatch(
                    documents.toString(),
                    quarantine.toString(),
                    traces,
                    signatures.toByteArray(),
                    evidence.evidence(),
                    tally,
                    batch.bytes(),
                    aborted);
        }
    }

    /** Changes a kept document's trace entry to mark it as dropped. */
    static void markDropped(ObjectNode trace, String operatorName) {
        trace.put(KEPT, false);
        trace.put(DROPPED_BY, operatorName);
        trace.putNull(TEXT);
    }

    private static ObjectNode traceLine(OperatorRecipe.Outcome outcome) {
        boolean keep = outcome instanceof OperatorRecipe.Kept;
        ObjectNode node = JSON.createObjectNode();
        node.put("source", outcome.document().source());
        node.put(INDEX, outcome.document().index());
        node.put(KEPT, keep);
        node.put(DROPPED_BY, outcome instanceof OperatorRecipe.Dropped dropped ? dropped.operator() : null);
        ObjectNode stats = node.putObject("stats");
        outcome.stats().forEach(stats::put);
        outcome.labels().forEach(stats::put);
        node.put(TEXT, keep ? outcome.document().text() : null);
        return node;
    }
}
