package org.steelworks.ops.run.curves;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.io.Disk;
import org.w3c.dom.Document;
import org.w3c.dom.NodeList;

class MetricsFilesTest {
    @TempDir
    Path folder;

    private Path file;

    @BeforeEach
    void name() {
        file = folder.resolve("metrics.jsonl");
    }

    private static StepMetrics step(long step) {
        return SampleSteps.of(step, Map.of("loss", 10.0 / step));
    }

    private void append(long step) throws IOException {
        Files.writeString(
                file, StepMetricsJson.object(step(step)) + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }

    private void plot() throws IOException {
        new PlotSink(file, folder.resolve("plots"), Clock.systemUTC()).finish();
    }

    private MetricsIndex index() throws IOException {
        MetricsIndex index = new MetricsIndex(file);
        index.refresh();
        return index;
    }

    @Test
    void shouldPlotASpikeOfOneStepInALongRun() throws IOException {
        SampleSteps.write(folder, 10_000, step -> Map.of("loss", step == 5_004 ? 10.0 : 2.0));
        plot();

        // The axis goes from 2 to 10, and the spike is at its top, in the middle of the run.
        assertThat(folder.resolve("plots/loss.svg")).content().contains("L344.2 14.0L");
    }

    @Test
    void shouldKeepTheSpikeOfEachMetricAmongTheStepsOfALongRun() throws IOException {
        SampleSteps.write(
                folder, 10_000, step -> Map.of("loss", step == 5_004 ? 10.0 : 2.0, "mfu", step == 5_006 ? 0.1 : 0.3));

        assertThat(index().steps(0))
                .hasSizeLessThan(MetricsIndex.MAX_EXACT_STEPS)
                .contains(
                        SampleSteps.of(5_004, Map.of("loss", 10.0, "mfu", 0.3)),
                        SampleSteps.of(5_006, Map.of("loss", 2.0, "mfu", 0.1)));
    }

    @Test
    void shouldReadOnlyTheNeighboursOfWantedSteps() throws IOException {
        SampleSteps.write(folder, 10_000, step -> Map.of());
        List<Long> wanted = List.of(1L, 2L, 3_333L, 5_000L, 10_000L);
        List<Long> read = new ArrayList<>();

        new MetricsTail(file)
                .readAround(new TreeSet<>(wanted), 0, Files.size(file), line -> read.add(StepMetricsJson.step(line)));

        assertThat(read).containsAll(wanted).isSorted().doesNotHaveDuplicates().hasSizeLessThan(500);
    }

    @Test
    void shouldKeepTheSpikesAroundARollbackWhenBlocksAreBisected() throws IOException {
        SampleSteps.write(folder, 150_000, step -> Map.of("loss", step % 7_001 == 0 ? 10.0 : 2.0));
        for (int step = 140_010; step <= 140_500; step++) {
            SampleSteps.append(folder, step, Map.of("loss", step == 140_011 ? 9.0 : 2.0));
        }

        assertThat(index().steps(0).stream().filter(line -> line.value("loss") > 2))
                .extracting(StepMetrics::step)
                .containsExactlyElementsOf(Stream.concat(
                                Stream.iterate(7_001L, step -> step + 7_001).limit(19), Stream.of(140_011L))
                        .toList());
    }

    @Test
    void shouldReturnTheExactLinesOfTheLastValues() throws IOException {
        assertThat(index().lastSteps()).isEmpty();
        SampleSteps.write(folder, 3000, step -> step == 1 ? Map.of("validation_loss_before", 7.0) : Map.of());
        assertThat(index().lastSteps()).extracting(StepMetrics::step).containsExactly(1L, 3000L);

        SampleSteps.append(folder, 3001, Map.of("validation_loss", 1 / 3.0));
        SampleSteps.append(folder, 3002, Map.of("validation_loss", 9.0));
        append(3002);
        assertThat(index().lastSteps())
                .containsExactly(SampleSteps.of(3001, Map.of("validation_loss", 1 / 3.0)), step(3002));
    }

    @Test
    void shouldResumeReadingMetricsFromTheSavedOffset() throws IOException {
        for (int i = 1; i <= 4000; i++) {
            append(i);
        }
        MetricsIndex uninterrupted = new MetricsIndex(file);
        uninterrupted.refresh();
        uninterrupted.saveBookmark();
        Files.writeString(file, "?", StandardOpenOption.WRITE);
        for (int i = 4001; i <= 4200; i++) {
            append(i);
        }
        MetricsIndex resumed = new MetricsIndex(file);
        resumed.refresh();
        uninterrupted.refresh();

        assertThat(resumed.best("tokens_total").orElseThrow().step()).isEqualTo(1);
        assertThat(resumed.steps(0)).endsWith(step(4200)).isEqualTo(uninterrupted.steps(0));
    }

    @Test
    void shouldFindTheResumeStepFromTheEndsOfTheFiles() throws IOException {
        Path tensorBoardDir = folder.resolve("tensorboard");
        try (TensorBoardFile events = TensorBoardFile.create(tensorBoardDir, "host", Clock.systemUTC())) {
            for (int i = 1; i <= 1000; i++) {
                append(i);
                if (i <= 901) {
                    events.writeScalars(i, step(i).values());
                }
            }
        }
        // a power cut leaves a torn record and zeros
        Path eventFile = Disk.list(tensorBoardDir).get(0);
        byte[] bytes = Files.readAllBytes(eventFile);
        Files.write(eventFile, Arrays.copyOf(Arrays.copyOf(bytes, bytes.length - 30), bytes.length + 20_000));
        assertThat(TensorBoardSteps.last(tensorBoardDir).step()).isEqualTo(900);

        List<StepMetrics> read = new ArrayList<>();
        MetricsTail tail = new MetricsTail(file);
        tail.skipTowards(900);
        tail.read(() -> {}, read::add);
        assertThat(read).contains(step(901), step(1000)).hasSizeLessThan(210);
    }

    @Test
    void shouldKeepTheNamesOrderAndTypesOfALine() throws IOException {
        String line = "{\"step\":1,\"loss\":10.0,\"reward\":0.5,\"tokens\":512,\"mfu\":null,\"workers\":2}";
        assertThat(StepMetricsJson.object(StepMetricsJson.parse(line))).hasToString(line);
    }

    @Test
    void shouldDropSupersededStepsFromCurves() throws IOException {
        for (int i = 1; i <= 5; i++) {
            SampleSteps.append(folder, i, Map.of("validation_loss", 1.0));
        }
        SampleSteps.append(folder, 3, Map.of("chapter", 2.0));
        MetricsIndex index = new MetricsIndex(file);
        index.refresh();

        assertThat(index.steps(0))
                .extracting(StepMetrics::step, StepMetrics::chapter)
                .containsExactly(tuple(1L, 1L), tuple(2L, 1L), tuple(3L, 2L));
    }

    @Test
    void shouldExportANewChapterOnceAcrossRestarts() throws IOException {
        for (int i = 1; i <= 200; i++) {
            append(i);
        }
        assertThat(exportToTensorBoard()).isEqualTo(new TensorBoardSteps.Position(1, 200));
        for (int i = 3; i <= 100; i++) {
            SampleSteps.append(folder, i, Map.of("chapter", 2.0, "reward", 0.5));
        }
        assertThat(exportToTensorBoard()).isEqualTo(new TensorBoardSteps.Position(2, 100));
        exportToTensorBoard();

        List<Path> files = Disk.list(folder.resolve("tb")).stream().sorted().toList();
        assertThat(files).hasSize(2);
        // TensorBoard's Event(step=3, session_log=SessionLog(status=START)).
        assertThat(HexFormat.of().formatHex(Files.readAllBytes(files.get(1)))).contains("10033a020801");
        assertThat(Pattern.compile("reward")
                        .matcher(Files.readString(files.get(1), StandardCharsets.ISO_8859_1))
                        .results())
                .hasSize(98);
    }

    private TensorBoardSteps.Position exportToTensorBoard() throws IOException {
        new TensorBoardSink(file, folder.resolve("tb"), "host", Clock.systemUTC()).finish();
        return TensorBoardSteps.last(folder.resolve("tb"));
    }

    @Test
    void shouldExportAValidationThatAResumeFillsIn() throws IOException {
        MetricsIndex index = new MetricsIndex(file);
        Files.writeString(file, "{\"step\":1,\"validation_loss\":null}  \n");
        index.refresh();
        assertThat(exportToTensorBoard().step()).isZero();

        Files.writeString(file, "{\"step\":1,\"validation_loss\":1.25  }\n");
        index.refresh();
        assertThat(exportToTensorBoard().step()).isEqualTo(1);
        assertThat(index.steps(0)).containsExactly(new StepMetrics(1, Map.of("validation_loss", 1.25)));
    }

    @Test
    void shouldPlotEveryMetricWithASafeName() throws IOException {
        SampleSteps.append(
                folder, 1, Map.of("novel", 1.0, "validation_reward_before", 0.5, "../up", 1.0, "unknown", Double.NaN));
        SampleSteps.append(folder, 2, Map.of("novel", Double.NaN));
        plot();

        assertThat(folder.resolve("plots/unknown.svg")).doesNotExist();
        assertThat(folder.resolve("plots/data_wait.svg")).doesNotExist();
        assertThat(folder.resolve("plots/novel.svg")).exists();
        assertThat(folder.resolve("plots/validation_reward.svg")).content().contains("<title>0: 0.5000");
        assertThat(folder.resolve("up.svg")).doesNotExist();
    }

    @Test
    void shouldShowNamedRewardsRightAfterTheReward() {
        List<StepMetrics> steps =
                List.of(SampleSteps.of(1, Map.of("reward", 0.5, "kl", 0.1, "rewards_std", 1.0, "turns", 2.0)));

        assertThat(MetricNames.of(steps)).startsWith("reward", "rewards_std", "kl", "turns");
        assertThat(MetricNames.isMain("rewards_std")).isTrue();
        assertThat(MetricNames.STANDARD)
                .allMatch(name -> MetricNames.rewardName(name).isEmpty());
    }

    @Test
    void shouldLeadWithTheMetricThatAllRunsShare() {
        List<StepMetrics> grpo = List.of(SampleSteps.of(1, Map.of("reward", 0.5)));
        List<StepMetrics> dpo = List.of(SampleSteps.of(1, Map.of("reward_accuracy", 0.5)));

        assertThat(MetricNames.ofAll(List.of(grpo, List.of()))).startsWith("reward");
        assertThat(MetricNames.ofAll(List.of(dpo, dpo))).startsWith("reward_accuracy");
        assertThat(MetricNames.ofAll(List.of(grpo, dpo))).startsWith("loss", "reward", "reward_accuracy");
    }

    @Test
    void shouldKeepAndPlotRareValidationSteps() throws Exception {
        for (int i = 1; i <= 3000; i++) {
            append(i);
        }
        for (long i : new long[] {3002, 3004}) {
            StepMetrics validated = SampleSteps.of(i, Map.of("validation_loss", i / 1000.0));
            Files.writeString(file, StepMetricsJson.object(validated) + "\n", StandardOpenOption.APPEND);
            append(i + 1);
        }
        MetricsIndex index = new MetricsIndex(file);
        index.refresh();

        assertThat(index.steps(0))
                .filteredOn(point -> point.has("validation_loss"))
                .extracting(StepMetrics::step, point -> point.value("validation_loss"))
                .containsExactly(tuple(3002L, 3.002), tuple(3004L, 3.004));
        assertThat(index.steps(0)).extracting(StepMetrics::step).isSorted();
        plot();
        assertThat(folder.resolve("plots/validation_loss.svg")).content().contains("validation loss over steps");
    }

    @Test
    void shouldDownsampleLongCurvesAndKeepTheNewestStep() throws Exception {
        MetricsIndex index = new MetricsIndex(file);
        index.refresh();
        assertThat(index.steps(0)).isEmpty();
        for (int i = 1; i <= 5000; i++) {
            append(i);
            if (i == 700) {
                index.refresh();
                assertThat(index.steps(0)).hasSize(700);
            }
        }
        Files.writeString(file, "{\"step\":5001,", StandardOpenOption.APPEND);

        index.refresh();

        List<StepMetrics> points = index.steps(0);
        assertThat(points).hasSizeBetween(200, MetricsIndex.MAX_EXACT_STEPS);
        assertThat(points.get(0).step()).isEqualTo(1);
        assertThat(points.get(points.size() - 1).step()).isEqualTo(5000);
        assertThat(points).allSatisfy(point -> assertThat(point.value("loss")).isEqualTo(10.0 / point.step()));
        Files.writeString(file, "5001}\n", StandardOpenOption.APPEND);
        index.refresh();
        assertThat(index.steps(0)).endsWith(step(5000));
        assertThat(index.steps(5000 - MetricsIndex.MAX_EXACT_STEPS)).hasSize(MetricsIndex.MAX_EXACT_STEPS);
        assertThat(index.steps(1001)).startsWith(step(1002));
        assertThat(index.steps(5000)).isEmpty();
    }

    @Test
    void shouldWriteTheBytesThatTensorBoardReads() throws Exception {
        Clock clock = Clock.fixed(Instant.ofEpochMilli(1_700_000_000_500L), ZoneOffset.UTC);
        try (TensorBoardFile events = TensorBoardFile.create(folder.resolve("tb"), "host", clock)) {
            events.writeScalars(300, Map.of("loss", 2.5));
        }

        Path eventFile = folder.resolve("tb/events.out.tfevents.1700000000.host.0");
        assertThat(TensorBoardSteps.last(folder.resolve("tb")).step()).isEqualTo(300);
        // Made by an independent Python encoder of the record and protobuf formats with a bitwise CRC32C.
        assertThat(HexFormat.of().formatHex(Files.readAllBytes(eventFile)))
                .isEqualTo(
                        "1800000000000000a37f4b220900002040fc54d9411a0d627261696e2e4576656e743a322b3531101b000000000000001a0d9e130900002040fc54d94110ac022a0d0a0b0a046c6f7373150000204094a324bf");
    }

    @Test
    void shouldDrawCurvesWithRoundTicksInsideTheirFrame() throws Exception {
        for (long step : new long[] {1, 2, 4, 5}) {
            append(step);
        }
        plot();
        assertThat(folder.resolve("plots/validation_loss.svg")).doesNotExist();

        Document svg = DocumentBuilderFactory.newInstance()
                .newDocumentBuilder()
                .parse(folder.resolve("plots/loss.svg").toFile());
        NodeList labels = svg.getElementsByTagName("text");
        assertThat(labels.item(0).getTextContent()).isEqualTo("2");
        NodeList paths = svg.getElementsByTagName("path");
        // Loss 10, 5, 2.5, 2 on an axis from 2 to 10: the first point is at the top left, the last at the bottom right.
        assertThat(paths.item(0).getAttributes().getNamedItem("d").getTextContent())
                .startsWith("M64.0 14.0L204.0 136.5")
                .endsWith("L624.0 210.0");
        assertThat(folder.resolve("plots/learning_rate.svg")).exists();
    }

    @Test
    void shouldLeaveGapsWhereAValueIsNotFinite() {
        StepMetrics gap = SampleSteps.of(2, Map.of("loss", Double.NaN));
        String svg = new LineChart(new LineChart.Curve("t", StepMetrics.series(List.of(step(1), gap, step(3)), "loss")))
                .standalone();

        assertThat(svg).containsPattern("d=\"M[0-9. ]+M[0-9. ]+\"");
    }
}
