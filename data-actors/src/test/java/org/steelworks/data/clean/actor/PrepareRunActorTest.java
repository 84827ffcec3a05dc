package org.steelworks.data.clean.actor;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.zip.GZIPOutputStream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.testkit.ActorKits;
import org.steelworks.core.testkit.InterruptAfter;
import org.steelworks.data.clean.Filter;
import org.steelworks.data.clean.Mapper;
import org.steelworks.data.clean.OperatorRecipe;
import org.steelworks.data.clean.StatisticRange;
import org.steelworks.data.clean.dedup.ExactDeduplicator;
import org.steelworks.data.clean.evidence.DuplicatePair;
import org.steelworks.data.clean.flow.InputSet;
import org.steelworks.data.clean.flow.PrepareFailure;
import org.steelworks.data.clean.flow.PreparePlan;
import org.steelworks.data.clean.flow.PrepareProgress;
import org.steelworks.data.clean.flow.PrepareReport;
import org.steelworks.data.clean.flow.PrepareSpec;
import org.steelworks.data.clean.flow.PrepareSpecs;
import org.steelworks.data.clean.flow.ProgressListener;
import org.steelworks.data.clean.recipe.OperatorRecipeReader;
import org.steelworks.data.clean.recipe.OperatorRegistry;
import org.steelworks.data.read.format.RawFormat;
import org.steelworks.data.read.record.ReadingRules;
import org.steelworks.data.read.record.TextField;
import org.steelworks.data.read.unit.DurableStore;
import org.steelworks.data.read.unit.TextFileOptions;
import org.steelworks.data.read.unit.UnitFolder;
import org.steelworks.data.read.unit.UnitStore;
import org.steelworks.text.FastTextCases;

@InterruptAfter(120)
class PrepareRunActorTest {
    private static final ActorTestKit KIT = ActorKits.create();
    private static final int LINES = 400;
    private static final OperatorRecipe RECIPE =
            new OperatorRecipe("shout", List.of(new UpperCaseMapper(), new EvenLengthFilter(), new BannedWordFilter()));

    @TempDir
    Path temp;

    private Path raw;

    /** Converts to upper case, and throws on a text that contains "poison". */
    private record UpperCaseMapper() implements Mapper {
        @Override
        public String name() {
            return "upper_case_mapper";
        }

        @Override
        public String map(String text) {
            if (text.contains("poison")) {
                throw new IllegalStateException("cannot digest this");
            }
            return text.toUpperCase(Locale.ROOT);
        }
    }

    private record EvenLengthFilter() implements Filter {
        @Override
        public String name() {
            return "even_length_filter";
        }

        @Override
        public StatisticRange range() {
            return new StatisticRange("odd", "min", 0, "max", 0);
        }

        @Override
        public double measure(String text) {
            return text.length() % 2;
        }
    }

    private record BannedWordFilter() implements Filter {
        @Override
        public String name() {
            return "no_sorrow_filter";
        }

        @Override
        public StatisticRange range() {
            return new StatisticRange("sorrows", "min", 0, "max", 0);
        }

        @Override
        public double measure(String text) {
            return text.contains("SORROW") ? 1 : 0;
        }
    }

    /** A store that fails permanently after a number of operations, to simulate a killed process. */
    private static final class FailingStore implements UnitStore {
        private final UnitStore disk = new DurableStore();
        private final AtomicInteger remainingOperations;

        FailingStore(int operations) {
            remainingOperations = new AtomicInteger(operations);
        }

        private void countOperationOrFail() throws IOException {
            if (remainingOperations.decrementAndGet() < 0) {
                throw new IOException("the disk is gone");
            }
        }

        @Override
        public OutputStream create(Path file) throws IOException {
            countOperationOrFail();
            return disk.create(file);
        }

        @Override
        public void publish(Path tempFile, Path target) throws IOException {
            countOperationOrFail();
            disk.publish(tempFile, target);
        }

        @Override
        public void append(Path file, String line) throws IOException {
            countOperationOrFail();
            disk.append(file, line);
        }
    }

    @AfterAll
    static void stop() {
        KIT.shutdownTestKit();
    }

    @BeforeEach
    void writeInputs() throws IOException {
        raw = Files.createDirectories(temp.resolve("raw"));
        StringBuilder lines = new StringBuilder();
        for (int i = 0; i < LINES; i++) {
            switch (i % 10) {
                case 3 -> lines.append("{broken ").append(i).append("\n");
                case 5 -> lines.append("\n");
                case 7 ->
                    lines.append("{\"text\": \"sorrow")
                            .append(i % 100 < 50 ? "" : "s")
                            .append("\"}\n");
                case 8 -> lines.append("{\"text\": null}\n");
                default ->
                    lines.append("{\"text\": \"")
                            .append("é\\n".repeat(i % 7))
                            .append(i)
                            .append("\"}\n");
            }
        }
        Files.writeString(raw.resolve("a.jsonl"), lines.toString());
        Files.writeString(raw.resolve("notes.bin"), "not data");
        try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(raw.resolve("b.jsonl.gz")))) {
            out.write("{\"text\": \"zipped\"}\n{\"text\": \"poison\"}\n{\"text\": 1}\n".getBytes(UTF_8));
        }
    }

    private InputSet inputSet() {
        return new InputSet("texts", List.of(raw), RawFormat.AUTO, RECIPE, "1");
    }

    private PrepareSpec spec(String out, int parallelism, long unitBytes) {
        return PrepareSpecs.withUnitBytes(
                PrepareSpec.of(List.of(inputSet()), temp.resolve(out), parallelism)
                        .withTraceSample(PrepareSpec.TRACE_ALL),
                unitBytes);
    }

    private static PrepareReport run(PrepareSpec spec) throws Exception {
        return PrepareResults.awaitReport(PrepareRun.start(spec, KIT.system(), ProgressListener.NONE));
    }

    private static PrepareReport run(PrepareSpec spec, UnitStore store) throws Exception {
        return PrepareResults.awaitReport(
                PrepareRun.start(spec, KIT.system(), ProgressListener.NONE, store, System::nanoTime));
    }

    private Map<String, String> outputFiles(String out) throws IOException {
        return PrepareResults.readOutputFiles(temp.resolve(out));
    }

    @Test
    void shouldCleanInTheOrderOfTheInput() throws Exception {
        PrepareReport report = run(spec("out", 2, 1 << 20));

        List<String> expected = new ArrayList<>();
        for (int i = 0; i < LINES; i++) {
            String text = i % 10 == 7 ? "SORROW" : "É\\n".repeat(i % 7) + i;
            boolean isText = i % 10 != 3 && i % 10 != 5 && i % 10 != 8 && i % 10 != 7;
            if (isText && text.replace("\\n", "n").length() % 2 == 0) {
                expected.add("{\"text\": \"" + text + "\"}");
            }
        }
        expected.add("{\"text\": \"ZIPPED\"}");
        assertThat(Files.readAllLines(temp.resolve("out/texts.jsonl"))).isEqualTo(expected);
        assertThat(outputFiles("out"))
                .containsOnlyKeys("texts.jsonl", "quarantine.jsonl", "trace.jsonl", "report.html");
        assertThat(report.total().kept()).isEqualTo(expected.size());
        assertThat(report.total().documents()).isEqualTo(LINES / 10 * 7 + 1);
        assertThat(report.total().quarantined()).isEqualTo(LINES / 10 + 2);
        assertThat(report.total().blank()).isEqualTo(LINES / 10);
        assertThat(report.total().skipped()).isEqualTo(Map.of("text is null", (long) LINES / 10));
        assertThat(report.notes()).singleElement().asString().contains("notes.bin was skipped");
        assertThat(report.sets().get(0).tally().operators())
                .extracting(o -> o.name() + " " + o.in())
                .contains("upper_case_mapper " + (LINES / 10 * 7 + 1));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3, 4, 8})
    void shouldGiveTheSameBytesForAnyParallelismAndUnitSize(int parallelism) throws Exception {
        run(spec("one", 1, 1 << 20));
        run(spec("many", parallelism, 10 + 97L * parallelism));

        assertThat(outputFiles("many")).isEqualTo(outputFiles("one"));
    }

    @Test
    void shouldQuarantineBadRecordsWithLocationAndReason() throws Exception {
        run(spec("out", 4, 64));

        List<JsonNode> rejects = new ArrayList<>();
        for (String line : Files.readAllLines(temp.resolve("out/quarantine.jsonl"))) {
            rejects.add(new ObjectMapper().readTree(line));
        }
        assertThat(rejects).hasSize(LINES / 10 + 2);
        for (int i = 0; i < LINES / 10; i++) {
            JsonNode reject = rejects.get(i);
            assertThat(reject.get("source").asText()).isEqualTo("a.jsonl");
            assertThat(reject.get("line").asLong()).isEqualTo(10 * i + 4);
            assertThat(reject.get("reason").asText()).startsWith("the record is not one JSON object at column 2");
            assertThat(reject.get("excerpt").asText()).isEqualTo("{broken " + (10 * i + 3));
        }
        assertThat(rejects.get(LINES / 10).get("reason").asText())
                .isEqualTo("an operator failed on the text: java.lang.IllegalStateException: cannot digest this");
        assertThat(rejects.get(LINES / 10 + 1).get("reason").asText())
                .isEqualTo("key \"text\" is a number, expected a string");
    }

    @Test
    void shouldTraceEveryDocumentInTheOrderOfTheInput() throws Exception {
        run(spec("out", 4, 64));

        List<String> lines = Files.readAllLines(temp.resolve("out/trace.jsonl"));
        assertThat(lines).hasSize(LINES / 10 * 7 + 1);
        assertThat(lines.get(0))
                .isEqualTo("{\"source\":\"a.jsonl\",\"index\":0,\"kept\":false,\"dropped_by\":\"even_length_filter\","
                        + "\"stats\":{\"odd\":1.0,\"sorrows\":0.0},\"text\":null}");
        // Line 11 has the zero-based record index 9, because one earlier line is blank.
        assertThat(lines.get(7))
                .isEqualTo("{\"source\":\"a.jsonl\",\"index\":9,\"kept\":true,\"dropped_by\":null,"
                        + "\"stats\":{\"odd\":0.0,\"sorrows\":0.0},\"text\":\"É\\nÉ\\nÉ\\n10\"}");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 5, 17, 40, 41, 42, 43, 44, 45, 46, 47})
    void shouldResumeToIdenticalOutputAfterADiskFailure(int operations) throws Exception {
        run(spec("whole", 1, 2000));

        assertThatThrownBy(() -> run(spec("broken", 2, 2000), new FailingStore(operations)))
                .isInstanceOf(PrepareFailure.class)
                .hasMessageContaining("the disk is gone");
        assertThat(temp.resolve("broken/report.json")).doesNotExist();
        run(spec("broken", 2, 2000));

        assertThat(outputFiles("broken")).isEqualTo(outputFiles("whole"));
    }

    @Test
    void shouldSkipCompletedUnits() throws Exception {
        PrepareSpec spec = spec("out", 1, 2000);
        assertThatThrownBy(() -> run(spec, new FailingStore(30))).isInstanceOf(PrepareFailure.class);
        List<PrepareProgress> progressUpdates = new ArrayList<>();
        PrepareResults.awaitReport(PrepareRun.start(spec, KIT.system(), progressUpdates::add));

        assertThat(progressUpdates.get(0).unitsDone()).isPositive();
        PrepareProgress last = progressUpdates.get(progressUpdates.size() - 1);
        assertThat(last.unitsDone()).isEqualTo(last.unitsTotal());
        assertThat(last.bytesDone()).isEqualTo(last.bytesTotal());
    }

    private PrepareSpec specWithDuplicates(String out, int parallelism, long unitBytes) throws IOException {
        StringBuilder lines = new StringBuilder();
        for (int i = 0; i < 60; i++) {
            lines.append("{\"text\": \"text ")
                    .append(i % 20)
                    .append(i == 25 ? " of sorrow" : "")
                    .append("\"}\n");
        }
        Path one = Files.writeString(temp.resolve("one.jsonl"), lines);
        Path two = Files.writeString(temp.resolve("two.jsonl"), "{\"text\": \"text 3\"}\n{\"text\": \"<new>\"}\n");
        Path other = Files.writeString(temp.resolve("other.jsonl"), "{\"text\": \"text 4\"}\n");
        OperatorRecipe exactDedupRecipe =
                new OperatorRecipe("exact", List.of(new BannedWordFilter(), new ExactDeduplicator(false, false)));
        return PrepareSpecs.withUnitBytes(
                PrepareSpec.of(
                                List.of(
                                        new InputSet("one", List.of(one), RawFormat.AUTO, exactDedupRecipe, "1"),
                                        new InputSet("two", List.of(two), RawFormat.AUTO, exactDedupRecipe, "1"),
                                        new InputSet("other", List.of(other), RawFormat.AUTO, RECIPE, "1")),
                                temp.resolve(out),
                                parallelism)
                        .withTraceSample(PrepareSpec.TRACE_ALL),
                unitBytes);
    }

    @Test
    void shouldDeduplicateAcrossInputSetsThatShareADeduplicator() throws Exception {
        PrepareReport report = run(specWithDuplicates("whole", 1, 1 << 20));
        run(specWithDuplicates("cut", 3, 70));

        assertThat(outputFiles("cut")).isEqualTo(outputFiles("whole"));
        assertThat(Files.readAllLines(temp.resolve("whole/one.jsonl"))).hasSize(21);
        assertThat(Files.readAllLines(temp.resolve("whole/two.jsonl"))).containsExactly("{\"text\": \"<new>\"}");
        assertThat(Files.readAllLines(temp.resolve("whole/other.jsonl"))).containsExactly("{\"text\": \"TEXT 4\"}");
        List<String> traces = Files.readAllLines(temp.resolve("whole/trace.jsonl"));
        assertThat(traces).hasSize(63);
        assertThat(traces.get(20))
                .isEqualTo(
                        "{\"source\":\"one.jsonl\",\"index\":20,\"kept\":false,\"dropped_by\":\"document_deduplicator\","
                                + "\"stats\":{\"sorrows\":0.0},\"text\":null}");
        assertThat(report.total().kept()).isEqualTo(23);
        assertThat(report.sets().get(0).tally().operators())
                .extracting(o -> o.name() + " " + o.in() + " " + o.out())
                .containsExactly("no_sorrow_filter 60 60", "document_deduplicator 60 21");
        assertThat(Files.readString(temp.resolve("whole/report.html")))
                .contains("document_deduplicator")
                .contains("dropped: one, one.jsonl, document 21</div><pre class=gone>text 0</pre>")
                .contains("dropped: two, two.jsonl, document 1</div><pre class=gone>text 3</pre><div class=muted>kept"
                        + " instead: one, one.jsonl, document 4</div>")
                .doesNotContain("<new>");
        JsonNode pairs = new ObjectMapper()
                .readTree(temp.resolve("cut/report.json").toFile())
                .at("/sets/1/operators/1/duplicates");
        assertThat(pairs.toString())
                .isEqualTo("[{\"dropped\":{\"set\":\"two\",\"source\":\"two.jsonl\",\"index\":0,\"text\":\"text 3\"},"
                        + "\"kept\":{\"set\":\"one\",\"source\":\"one.jsonl\",\"index\":3,\"text\":\"text 3\"}}]");
    }

    @Test
    void shouldCountRejectedRecordsInADuplicatesIndex() throws Exception {
        Path input = Files.writeString(
                temp.resolve("gaps.jsonl"),
                "{broken\n\n{\"text\": \"same\"}\n{\"text\": \"text of SORROW\"}\n{\"text\": null}\n"
                        + "{\"text\": \"same\"}\n");
        OperatorRecipe exactDedupRecipe =
                new OperatorRecipe("exact", List.of(new BannedWordFilter(), new ExactDeduplicator(false, false)));
        InputSet inputSet = new InputSet("gaps", List.of(input), RawFormat.AUTO, exactDedupRecipe, "1");

        PrepareReport baseline = run(PrepareSpec.of(List.of(inputSet), temp.resolve("whole"), 1));
        PrepareReport splitReport =
                run(PrepareSpecs.withUnitBytes(PrepareSpec.of(List.of(inputSet), temp.resolve("cut"), 2), 20));

        DuplicatePair pair = baseline.sets().get(0).duplicates().get(0).get(0);
        assertThat(pair.kept().index()).isEqualTo(1);
        assertThat(pair.dropped().index()).isEqualTo(4);
        assertThat(splitReport.sets().get(0).duplicates())
                .isEqualTo(baseline.sets().get(0).duplicates());
    }

    @Test
    void shouldPublishVeryLongDocuments() throws Exception {
        String line = "{\"text\": \"" + "x".repeat(21_000_000) + "\"}\n";
        Path input = Files.writeString(temp.resolve("long.jsonl"), line + line);
        OperatorRecipe exactDedupRecipe = new OperatorRecipe("exact", List.of(new ExactDeduplicator(false, false)));
        InputSet inputSet = new InputSet("long", List.of(input), RawFormat.JSONL, exactDedupRecipe, "1");

        PrepareReport report = run(PrepareSpecs.withUnitBytes(
                PrepareSpec.of(List.of(inputSet), temp.resolve("out"), 1).withTraceSample(PrepareSpec.TRACE_ALL),
                1 << 20));

        assertThat(report.total().kept()).isEqualTo(1);
        assertThat(report.sets().get(0).duplicates().get(0).get(0).dropped().index())
                .isEqualTo(1);
        assertThat(Files.size(temp.resolve("out/trace.jsonl"))).isGreaterThan(21_000_000);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 8})
    void shouldTraceTheSameSampleForAnyParallelism(int parallelism) throws Exception {
        run(spec("all", 1, 500));
        run(spec("sample", parallelism, 500).withTraceSample(25));

        List<String> all = Files.readAllLines(temp.resolve("all/trace.jsonl"));
        List<String> sample = Files.readAllLines(temp.resolve("sample/trace.jsonl"));
        assertThat(sample).hasSize(25);
        // The sample is a subsequence of the full trace, but not a prefix.
        assertThat(all.stream().filter(sample::contains)).isEqualTo(sample);
        assertThat(sample).isNotEqualTo(all.subList(0, 25));
        run(spec("again", 3, 500).withTraceSample(25));
        assertThat(outputFiles("again")).isEqualTo(outputFiles("sample"));
    }

    @Test
    void shouldTraceAllDocumentsIfTheSampleIsLarger() throws Exception {
        run(specWithDuplicates("all", 1, 70));
        run(specWithDuplicates("sample", 2, 70).withTraceSample(1000));
        run(specWithDuplicates("few", 2, 70).withTraceSample(20));

        assertThat(outputFiles("sample")).isEqualTo(outputFiles("all"));
        List<String> few = Files.readAllLines(temp.resolve("few/trace.jsonl"));
        assertThat(Files.readAllLines(temp.resolve("all/trace.jsonl"))).containsAll(few);
        assertThat(few).hasSize(20).anyMatch(line -> line.contains("document_deduplicator"));
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 12, 20, 22, 24, 26})
    void shouldFindTheSameDuplicatesAfterADiskFailure(int operations) throws Exception {
        run(specWithDuplicates("whole", 1, 1 << 20));

        assertThatThrownBy(() -> run(specWithDuplicates("broken", 2, 1 << 20), new FailingStore(operations)))
                .isInstanceOf(PrepareFailure.class);
        run(specWithDuplicates("broken", 2, 1 << 20));

        assertThat(outputFiles("broken")).isEqualTo(outputFiles("whole"));
    }

    @Test
    void shouldReturnTheStoredReportOfACompletedRun() throws Exception {
        PrepareReport first = run(spec("out", 2, 2000));

        PrepareReport again = run(spec("out", 2, 2000), new FailingStore(0));

        assertThat(again).isEqualTo(first);
    }

    /** Computes the plan digest of {@link #singleFileSpec} in the format of the first releases. */
    private String legacyPlanDigest(PrepareSpec spec) throws Exception {
        Path file = raw.resolve("a.jsonl");
        String planDescription = "2|CORRECTED|0|2000|" + spec.longestLine() + "\ntexts|shout|1|text\n0|a.jsonl|" + file
                + "|" + Files.size(file) + "|" + Files.getLastModifiedTime(file).toMillis() + "|JSONL|LINES\n";
        return HexFormat.of()
                .formatHex(MessageDigest.getInstance("SHA-256").digest(planDescription.getBytes(UTF_8)), 0, 16);
    }

    private PrepareSpec singleFileSpec(String out) {
        InputSet inputSet = new InputSet("texts", List.of(raw.resolve("a.jsonl")), RawFormat.JSONL, RECIPE, "1");
        return PrepareSpecs.withUnitBytes(PrepareSpec.of(List.of(inputSet), temp.resolve(out), 1), 2000);
    }

    private static List<String> notices(PrepareSpec spec) throws Exception {
        List<String> notices = new CopyOnWriteArrayList<>();
        PrepareResults.awaitReport(
                PrepareRun.start(spec, KIT.system(), ProgressListener.of(notices::add, ProgressListener.NONE)));
        return notices;
    }

    @Test
    void shouldRestartAnUnfinishedJobOfAnEarlierReleaseWithANotice() throws Exception {
        PrepareSpec spec = singleFileSpec("out");
        String digest = legacyPlanDigest(spec);
        Path units = Files.createDirectories(temp.resolve("out/.prepare-" + digest));
        Files.writeString(
                units.resolve("units.jsonl"),
                "{\"plan\":\"" + digest + "\"}\n{\"unit\":0,\"tally\":{\"lines\":1,\"records\":1,\"blank\":0,"
                        + "\"documents\":1,\"kept\":1,\"quarantined\":0,\"skipped\":{},\"leftOut\":{},\"operators\":[]}}\n");
        Files.writeString(units.resolve("unit-00000000.documents.jsonl"), "{\"text\": \"by the old rules\"}\n");

        assertThat(notices(spec)).singleElement().asString().contains("starts again", "changed rules");

        assertThat(notices(singleFileSpec("fresh"))).isEmpty();
        assertThat(outputFiles("out")).isEqualTo(outputFiles("fresh"));
        assertThat(units).doesNotExist();
    }

    @Test
    void shouldReportARestartOnlyIfThePlanChanged() throws Exception {
        for (String out : List.of("same", "changed")) {
            assertThatThrownBy(() -> run(singleFileSpec(out), new FailingStore(12)))
                    .isInstanceOf(PrepareFailure.class);
        }

        assertThat(notices(singleFileSpec("same"))).isEmpty();
        assertThat(notices(singleFileSpec("changed").withTraceSample(PrepareSpec.TRACE_ALL)))
                .singleElement()
                .asString()
                .contains("starts again, because its inputs, recipe or options changed");
    }

    @Test
    void shouldKeepTheFinishedResultOfAnEarlierRelease() throws Exception {
        PrepareSpec spec = singleFileSpec("out");
        String digest = run(spec).plan();
        Path report = temp.resolve("out/report.json");
        String legacyReport = Files.readString(report).replace(digest, legacyPlanDigest(spec));
        Files.writeString(report, legacyReport);

        assertThat(notices(spec)).singleElement().asString().contains("finished result of an earlier release");
        assertThat(report).hasContent(legacyReport);
    }

    private PrepareSpec correctedSpec(OperatorRecipeReader.RecipeFile recipe, String out) {
        InputSet set = new InputSet(
                "diary",
                List.of(temp.resolve("diary.jsonl")),
                RawFormat.AUTO,
                TextField.TEXT,
                TextFileOptions.DEFAULT,
                recipe.recipe(),
                recipe.digest(),
                recipe.earlierDigests());
        return PrepareSpecs.withUnitBytes(PrepareSpec.of(List.of(set), temp.resolve(out), 1), 200);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldKeepTheResultsButNotTheUnitsOfTheReleasedCorrectedRecipe(boolean skips) throws Exception {
        Files.writeString(temp.resolve("diary.jsonl"), "{\"text\": \"東の門は九時に開きます。\"}\n".repeat(40));
        List<String> skipped = skips ? List.of("clean_ip_mapper") : List.of();
        OperatorRecipeReader reader = new OperatorRecipeReader(OperatorRegistry.standard());
        Path file = Path.of("src/test/resources/clean/released/steel-text-corrected.yaml");
        var released = reader.read(file.toString(), Files.readString(file)).without(skipped);
        var current = reader.bundledFile("steel-text-corrected").without(skipped);
        run(correctedSpec(released, "finished"));
        assertThatThrownBy(() -> run(correctedSpec(released, "unfinished"), new FailingStore(12)))
                .isInstanceOf(PrepareFailure.class);

        assertThat(notices(correctedSpec(current, "finished")))
                .singleElement()
                .asString()
                .contains("finished result of an earlier release");
        assertThat(notices(correctedSpec(current, "unfinished")))
                .singleElement()
                .asString()
                .contains("starts again", "changed rules");

        assertThat(temp.resolve("finished/diary.jsonl"))
                .content(UTF_8)
                .isEqualToIgnoringNewLines("{\"text\": \"东の门は九时に开きます。\"}");
        assertThat(temp.resolve("unfinished/diary.jsonl"))
                .content(UTF_8)
                .isEqualToIgnoringNewLines("{\"text\": \"東の門は九時に開きます。\"}");
    }

    @Test
    void shouldReprocessWhenAnInputHasChanged() throws Exception {
        run(spec("out", 2, 2000));
        Files.writeString(raw.resolve("a.jsonl"), "{\"text\": \"new!\"}\n");

        run(spec("out", 2, 2000).withTraceSample(0));

        assertThat(outputFiles("out"))
                .containsOnlyKeys("texts.jsonl", "quarantine.jsonl", "report.html")
                .containsEntry("texts.jsonl", "{\"text\": \"NEW!\"}\n{\"text\": \"ZIPPED\"}\n");
    }

    @Test
    void shouldReprocessWhenAFilterModelHasChanged() throws Exception {
        StringBuilder lines = new StringBuilder();
        for (FastTextCases.Case testCase : FastTextCases.of("filter")) {
            lines.append(new ObjectMapper().createObjectNode().put("text", testCase.text()))
                    .append('\n');
        }
        Path input = Files.writeString(temp.resolve("texts.jsonl"), lines);
        Path model = temp.resolve("own.bin");
        Files.copy(FastTextCases.file("parts.bin"), model);
        run(specWithLanguageFilter(input, "out"));
        Map<String, String> first = outputFiles("out");
        assertThat(run(specWithLanguageFilter(input, "out"), new FailingStore(0))
                        .total()
                        .kept())
                .as("the result is reused if the model is unchanged")
                .isPositive();
        // A different model with the same size and modification time.
        replaceModel(model, "parts-11.bin");
        assertThatThrownBy(() -> run(specWithLanguageFilter(input, "out"), new FailingStore(9)))
                .isInstanceOf(PrepareFailure.class);
        run(specWithLanguageFilter(input, "out"));

        run(specWithLanguageFilter(input, "fresh"));
        assertThat(outputFiles("out")).isEqualTo(outputFiles("fresh")).isNotEqualTo(first);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldNotPublishIfAModelChangesDuringTheJob(boolean atTheEnd) throws Exception {
        Path input = Files.writeString(temp.resolve("texts.jsonl"), "{\"text\": \"some words\"}\n".repeat(200));
        Path model = temp.resolve("own.bin");
        Files.copy(FastTextCases.file("parts.bin"), model);
        PrepareSpec spec = specWithLanguageFilter(input, "out");
        AtomicBoolean changed = new AtomicBoolean();
        ProgressListener modelSwapper = progress -> {
            boolean shouldSwap = atTheEnd ? progress.unitsDone() == progress.unitsTotal() : progress.unitsDone() == 1;
            if (shouldSwap && changed.compareAndSet(false, true)) {
                replaceModel(model, "parts-11.bin");
            }
        };

        assertThatThrownBy(() -> PrepareResults.awaitReport(PrepareRun.start(spec, KIT.system(), modelSwapper)))
                .isInstanceOf(PrepareFailure.class)
                .hasMessageStartingWith("the model file " + model + " was changed during the job")
                .hasMessageContaining("restore it and start again");
        assertThat(temp.resolve("out/texts.jsonl")).doesNotExist();
        assertThat(temp.resolve("out/report.json")).doesNotExist();

        replaceModel(model, "parts.bin");
        run(specWithLanguageFilter(input, "out"));
        run(specWithLanguageFilter(input, "fresh"));
        assertThat(outputFiles("out")).isEqualTo(outputFiles("fresh"));
    }

    /** Replaces the model file and preserves its modification time. */
    private static void replaceModel(Path model, String replacement) {
        try {
            FileTime time = Files.getLastModifiedTime(model);
            Files.copy(FastTextCases.file(replacement), model, StandardCopyOption.REPLACE_EXISTING);
            Files.setLastModifiedTime(model, time);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private PrepareSpec specWithLanguageFilter(Path input, String out) {
        OperatorRecipeReader.RecipeFile recipe = new OperatorRecipeReader(OperatorRegistry.standard())
                .read(
                        temp.resolve("r.yaml").toString(),
                        "process:\n  - language_id_score_filter: {lang: [en, ru, fi], min_score: 0.5,"
                                + " fasttext_model: own.bin}");
        InputSet inputSet = new InputSet("texts", List.of(input), RawFormat.AUTO, recipe.recipe(), recipe.digest());
        return PrepareSpecs.withUnitBytes(
                PrepareSpec.of(List.of(inputSet), temp.resolve(out), 2).withTraceSample(PrepareSpec.TRACE_ALL), 1000);
    }

    @Test
    void shouldRetryAUnitAfterATransientDiskFailure() throws Exception {
        run(spec("whole", 1, 2000));
        AtomicBoolean failed = new AtomicBoolean();
        UnitStore disk = new DurableStore();
        UnitStore failOnceStore = new UnitStore() {
            @Override
            public OutputStream create(Path file) throws IOException {
                if (file.toString().contains("unit-00000001") && failed.compareAndSet(false, true)) {
                    throw new IOException("hiccup");
                }
                return disk.create(file);
            }

            @Override
            public void publish(Path tempFile, Path target) throws IOException {
                disk.publish(tempFile, target);
            }

            @Override
            public void append(Path file, String line) throws IOException {
                disk.append(file, line);
            }
        };

        run(spec("out", 1, 2000), failOnceStore);

        assertThat(failed).isTrue();
        assertThat(outputFiles("out")).isEqualTo(outputFiles("whole"));
    }

    @Test
    void shouldStopPromptlyAndResume() throws Exception {
        run(spec("whole", 1, 50));
        AtomicInteger units = new AtomicInteger();
        PrepareRun[] run = new PrepareRun[1];
        Object startLock = new Object();
        synchronized (startLock) {
            run[0] = PrepareRun.start(spec("out", 1, 50), KIT.system(), progress -> {
                synchronized (startLock) {
                    if (units.getAndSet(progress.unitsDone()) < 5 && progress.unitsDone() >= 5) {
                        run[0].stop();
                    }
                }
            });
        }
        assertThatThrownBy(() -> PrepareResults.awaitReport(run[0]))
                .isInstanceOf(PrepareFailure.class)
                .hasMessageContaining("was stopped");
        assertThat(units.get()).isLessThan(50);

        run(spec("out", 1, 50));

        assertThat(outputFiles("out")).isEqualTo(outputFiles("whole"));
    }

    @Test
    void shouldAbandonAFileAtItsFirstBadRecordLikeSteelLlm() throws Exception {
        PrepareReport report = run(spec("out", 3, 64).withRules(ReadingRules.COMPAT));

        assertThat(report.total().quarantined()).isEqualTo(2 + 1);
        assertThat(report.total().documents()).isEqualTo(3 + 1);
        // Batches after the bad record may have been cleaned, but are not counted.
        assertThat(report.sets().stream()
                        .mapToLong(
                                inputSet -> inputSet.tally().operators().get(0).in())
                        .sum())
                .isEqualTo(3 + 1);
        assertThat(Files.readString(temp.resolve("out/quarantine.jsonl"))).contains("gives up the rest of the file");
    }

    @Test
    void shouldRefuseInputsThatAreMissingOrEmpty() throws IOException {
        Path emptyFolder = Files.createDirectories(temp.resolve("nothing"));
        Path prose = temp.resolve("prose.jsonl");
        Files.writeString(prose, "once upon a time\n");

        assertFails(temp.resolve("absent"), RawFormat.AUTO, "absent does not exist; check the path");
        assertFails(emptyFolder, RawFormat.AUTO, "files that end in .json, .jsonl");
        assertFails(prose, RawFormat.AUTO, "none of the first 1 records is a JSON object with \"text\"");
        assertFails(prose, RawFormat.JSONL, "hold no document: 1: the record is not one JSON object");
    }

    private void assertFails(Path input, RawFormat format, String message) {
        InputSet inputs = new InputSet("texts", List.of(input), format, RECIPE, "1");
        assertThatThrownBy(() -> run(PrepareSpec.of(List.of(inputs), temp.resolve("out"), 2)))
                .isInstanceOf(PrepareFailure.class)
                .hasMessageContaining(message);
    }

    @Test
    void shouldRefuseAnOutputFolderThatCannotBeUsed() throws IOException {
        Files.writeString(temp.resolve("file"), "in the way");

        assertThatThrownBy(() -> run(spec("file", 2, 2000)))
                .isInstanceOf(PrepareFailure.class)
                .hasMessageContaining("the output folder")
                .hasMessageContaining("cannot be used");
    }

    @Test
    void shouldRefuseASecondRunIntoTheSameFolder() throws Exception {
        AtomicBoolean refused = new AtomicBoolean();
        PrepareResults.awaitReport(PrepareRun.start(spec("out", 1, 2000), KIT.system(), progress -> {
            if (!refused.get()) {
                assertThatThrownBy(() -> run(spec("out", 1, 2000)))
                        .isInstanceOf(PrepareFailure.class)
                        .hasMessageContaining("another preprocessing job writes to");
                refused.set(true);
            }
        }));

        assertThat(refused).isTrue();
    }

    @Test
    void shouldFailIfAnInputChangesDuringTheJob() {
        UnitStore disk = new DurableStore();
        UnitStore inputModifyingStore = new UnitStore() {
            @Override
            public OutputStream create(Path file) throws IOException {
                Files.writeString(raw.resolve("a.jsonl"), "{\"text\": \"other\"}\n");
                return disk.create(file);
            }

            @Override
            public void publish(Path tempFile, Path target) throws IOException {
                disk.publish(tempFile, target);
            }

            @Override
            public void append(Path file, String line) throws IOException {
                disk.append(file, line);
            }
        };

        assertThatThrownBy(() -> run(spec("out", 1, 2000), inputModifyingStore))
                .isInstanceOf(PrepareFailure.class)
                .hasMessageContaining("a.jsonl has changed since cleaning began");
    }

    /**
     * Each run is allowed only a few disk operations, so the job finishes only if writing the final output is
     * resumable.
     */
    @Test
    void shouldPublishIncrementallyAndDeleteConsumedTempFiles() throws Exception {
        PrepareReport baseline = run(specWithDuplicates("whole", 1, 1 << 20));
        PrepareSpec spec = specWithDuplicates("out", 1, 12);
        Path work = UnitFolder.of(spec.out(), PreparePlan.of(spec).digest()).folder();
        FailingStore store = new FailingStore(Integer.MAX_VALUE);
        ProgressListener faultInjector = progress -> {
            if (progress.finalizationStatus().is(ReasonCode.PREPARE_SEARCHING)) {
                // Enough operations for the quarantine file, the trace, the HTML report, the summary and one output
                // part.
                store.remainingOperations.set(10);
            }
        };
        assertThatThrownBy(() -> PrepareResults.awaitReport(
                        PrepareRun.start(spec, KIT.system(), faultInjector, store, System::nanoTime)))
                .hasMessageContaining("cannot be published");
        assertThat(work.toFile().list())
                .noneMatch(name -> name.contains("signatures"))
                .doesNotContain("unit-00000000.documents.jsonl")
                .contains("unit-00000030.documents.jsonl");

        int failures = 0;
        while (catchThrowable(() -> run(spec, new FailingStore(4))) != null) {
            assertThat(++failures).isLessThan(20);
        }

        assertThat(failures).isGreaterThan(5);
        assertThat(outputFiles("out")).isEqualTo(outputFiles("whole"));
        assertThat(run(spec).outputs()).isEqualTo(baseline.outputs());
        assertThat(run(spec).text()).isEqualTo(baseline.text());
    }
}
