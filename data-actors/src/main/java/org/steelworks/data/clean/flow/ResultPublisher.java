package org.steelworks.data.clean.flow;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import java.util.stream.Stream;
import org.steelworks.data.clean.ModelFile;
import org.steelworks.data.clean.contamination.BenchmarkHits;
import org.steelworks.data.clean.evidence.Evidence;
import org.steelworks.data.read.format.BaikeReader;
import org.steelworks.data.read.unit.Unit;
import org.steelworks.data.read.unit.UnitFolder;
import org.steelworks.data.read.unit.UnitStore;
import org.steelworks.data.read.unit.UnitTally;

/**
 * Writes the final output of a preprocessing job after deduplication. Outputs that need the deduplication signatures
 * are written first, so that the signatures can be deleted before the documents are copied. The report is published
 * last.
 */
public final class ResultPublisher {
    /** The maximum number of input sets written concurrently. */
    static final int MAX_WRITERS = 8;

    private final PreparePlan plan;
    private final UnitFolder folder;
    private final UnitStore store;
    private final ResultFiles files;
    private int unitsWritten;
    private final Map<Integer, UnitTally> tallies;

    /** Everything in the result except the documents. */
    private record Summary(
            List<PrepareReport.SetReport> reports,
            UnitTally total,
            List<PrepareReport.Cause> quarantine,
            List<Evidence> evidence,
            List<PrepareReport.Output> files) {}

    public ResultPublisher(PreparePlan plan, UnitFolder folder, UnitStore store) throws IOException {
        this.plan = plan;
        this.folder = folder;
        this.store = store;
        this.files = new ResultFiles(folder, store);
        this.tallies = plan.tallies(folder);
    }

    /**
     * Publishes the result, which is complete once the report exists. Can be resumed after a crash at any point.
     *
     * @param progress receives the number of units written, one call at a time
     * @throws PrepareFailure if the inputs contain no document, or a model file has changed since the job started
     */
    public PrepareReport publish(int threads, IntConsumer progress) throws IOException {
        requireDocuments(total(tallies));
        requireUnchangedModels();
        PrepareReport report;
        try (Deduplication duplicates = new Deduplication(plan, folder, tallies)) {
            UnitOutputMerger lines = new UnitOutputMerger(plan, folder, tallies, duplicates);
            Summary summary = loadOrCreateSummary(duplicates, lines);
            for (Unit unit : plan.units()) {
                for (UnitFolder.Part part : EnumSet.complementOf(EnumSet.of(UnitFolder.Part.DOCUMENTS))) {
                    Files.deleteIfExists(folder.part(unit.number(), part));
                }
            }
            report = buildReport(summary, writeDocuments(lines, threads, progress));
        }
        ReportFile.deleteStaleOutputs(plan.spec().out(), report.outputs());
        files.publish(report.outputs(), plan.spec().out());
        ReportFile.write(plan.spec(), report, store);
        return report;
    }

    private List<DocumentFile.Position> writeDocuments(UnitOutputMerger lines, int threads, IntConsumer progress)
            throws IOException {
        DocumentFile.Position[] written =
                new DocumentFile.Position[plan.spec().sets().size()];
        AtomicInteger nextSet = new AtomicInteger();
        BackgroundTask.Work<Void> writer = () -> {
            try {
                for (int set = nextSet.getAndIncrement(); set < written.length; set = nextSet.getAndIncrement()) {
                    written[set] =
                            new DocumentFile(plan, set, folder, store).write(lines, units -> count(units, progress));
                }
                return null;
            } finally {
                // after a failure, the other writers start no further set
                nextSet.set(written.length);
            }
        };
        List<BackgroundTask<Void>> writers = Stream.generate(() -> BackgroundTask.start("prepare-write", writer))
                .limit(Math.min(MAX_WRITERS, Math.min(threads, written.length)))
                .toList();
        writers.forEach(BackgroundTask::close);
        for (BackgroundTask<Void> task : writers) {
            task.get();
        }
        return List.of(written);
    }

    private synchronized void count(int units, IntConsumer progress) {
        unitsWritten += units;
        progress.accept(unitsWritten);
    }

    private PrepareReport buildReport(Summary summary, List<DocumentFile.Position> documents) {
        List<PrepareReport.Output> outputs = new ArrayList<>();
        Map<String, Long> duplicateBytes = new HashMap<>();
        long keptBytes = -summary.total.kept() * DocumentText.JSON_OVERHEAD_BYTES;
        for (DocumentFile.Position file : documents) {
            outputs.add(file.output());
            keptBytes += file.bytes();
            file.duplicateBytes().forEach((name, bytes) -> duplicateBytes.merge(name, bytes, Long::sum));
        }
        outputs.addAll(summary.files);
        DroppedText text = DroppedText.of(keptBytes, summary.reports, summary.evidence, duplicateBytes);
        return new PrepareReport(
                plan.digest(),
                summary.reports,
                summary.total,
                outputs,
                notes(summary.total),
                summary.quarantine,
                text,
                benchmarkHits(summary.evidence));
    }

    private List<BenchmarkHits> benchmarkHits(List<Evidence> evidence) {
        return plan.decontamination()
                .map(filter -> {
                    int operator =
                            plan.spec().sets().get(0).recipe().operators().indexOf(filter);
                    Map<String, Long> documents = new HashMap<>();
                    evidence.forEach(set -> set.operators()
                            .get(operator)
                            .labels()
                            .forEach((name, count) -> documents.merge(name, count, Long::sum)));
                    return filter.hits(documents);
                })
                .orElse(List.of());
    }

    private List<String> notes(UnitTally total) {
        List<String> notes = new ArrayList<>(plan.notes());
        BaikeReader.noteOnSkipped(total.skipped()).ifPresent(notes::add);
        return notes;
    }

    private Summary loadOrCreateSummary(Deduplication duplicates, UnitOutputMerger lines) throws IOException {
        StateFile<Summary> file = new StateFile<>(folder, "summary.json", Summary.class);
        Optional<Summary> stored = file.read();
        if (stored.isPresent()) {
            return stored.get();
        }
        try (BackgroundTask<List<Evidence>> evidence =
                BackgroundTask.start("prepare-evidence", () -> SetEvidence.ofSets(plan, folder, tallies))) {
            Summary summary = summarize(evidence, duplicates, lines);
            file.write(summary, store);
            return summary;
        }
    }

    private Summary summarize(BackgroundTask<List<Evidence>> evidence, Deduplication duplicates, UnitOutputMerger lines)
            throws IOException {
        List<PrepareReport.Output> outputs = new ArrayList<>();
        outputs.add(files.write("quarantine.jsonl", lines::writeQuarantine));
        if (plan.spec().trace()) {
            outputs.add(files.write("trace.jsonl", lines::writeTraces));
        }
        Map<Integer, UnitTally> finalTallies = new HashMap<>();
        plan.units().forEach(unit -> finalTallies.put(unit.number(), duplicates.tally(unit)));
        SetEvidence setEvidence = new SetEvidence(plan, folder, tallies, duplicates);
        List<PrepareReport.SetReport> reports = new ArrayList<>();
        List<ReportPage.SetSection> parts = new ArrayList<>();
        for (int set = 0; set < plan.spec().sets().size(); set++) {
            PrepareReport.SetReport report = report(set, finalTallies, setEvidence);
            reports.add(report);
            parts.add(new ReportPage.SetSection(
                    report, plan.spec().sets().get(set).recipe(), evidence.get().get(set)));
        }
        UnitTally total = total(finalTallies);
        List<PrepareReport.Cause> quarantine = QuarantineCauses.of(plan, folder);
        String html = ReportPage.of(
                parts, new ReportPage.Totals(total, quarantine, notes(total), benchmarkHits(evidence.get())));
        outputs.add(files.write("report.html", out -> out.write(html.getBytes(StandardCharsets.UTF_8))));
        return new Summary(reports, total, quarantine, evidence.get(), outputs);
    }

    private PrepareReport.SetReport report(int set, Map<Integer, UnitTally> finalTallies, SetEvidence evidence)
            throws IOException {
        InputSet inputs = plan.spec().sets().get(set);
        List<Unit> units = plan.units(set);
        UnitTally tally = units.stream().map(u -> finalTallies.get(u.number())).reduce(UnitTally.NONE, UnitTally::plus);
        int files = (int) units.stream().map(Unit::file).distinct().count();
        long bytes = units.stream().mapToLong(Unit::bytes).sum();
        return new PrepareReport.SetReport(
                inputs.name(), inputs.recipe().name(), files, bytes, tally, evidence.duplicates(set));
    }

    private static UnitTally total(Map<Integer, UnitTally> tallies) {
        return tallies.values().stream().map(t -> t.with(t.kept(), List.of())).reduce(UnitTally.NONE, UnitTally::plus);
    }

    /** Rereads the model files in full, because a shared file system may return stale metadata. */
    private void requireUnchangedModels() {
        plan.spec().sets().stream()
                .flatMap(set -> set.recipe().models().stream())
                .distinct()
                .map(ModelFile::detectContentChange)
                .flatMap(Optional::stream)
                .findFirst()
                .ifPresent(change -> {
                    throw new PrepareFailure(change);
                });
    }

    private void requireDocuments(UnitTally total) throws IOException {
        if (total.documents() > 0) {
            return;
        }
        List<String> causes = new ArrayList<>();
        for (PrepareReport.Cause cause : QuarantineCauses.of(plan, folder)) {
            causes.add(String.format(
                    Locale.ROOT, "%,d: %s, the first in %s", cause.count(), cause.reason(), cause.source()));
        }
        total.skipped().forEach((reason, count) -> causes.add(String.format(Locale.ROOT, "%,d: %s", count, reason)));
        throw new PrepareFailure(String.format(
                Locale.ROOT,
                "the %,d records hold no document: %s; check the format of the input",
                total.records(),
                causes.isEmpty() ? "they are all blank" : String.join("; ", causes)));
    }
}
