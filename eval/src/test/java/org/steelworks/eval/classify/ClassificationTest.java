package org.steelworks.eval.classify;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.data.finetune.example.AnswerClasses;
import org.steelworks.data.finetune.example.DataLayout;
import org.steelworks.eval.score.Accuracy;
import org.steelworks.gpu.generate.Sampling;
import org.steelworks.gpu.generate.TokenFilter;
import org.steelworks.text.chat.ChatMessage;

class ClassificationTest {
    @TempDir
    private Path folder;

    private ExamplesSpec table(int rows, IntFunction<String> row) throws IOException {
        Path file = Files.writeString(
                folder.resolve("rows.csv"),
                IntStream.range(0, rows).mapToObj(row).collect(Collectors.joining("\n", "text,label\n", "\n")));
        return DataLayout.of(List.of(file), Map.of(), false).spec();
    }

    private static List<ChatMessage> prompt(String text) {
        return List.of(new ChatMessage("user", text));
    }

    @Test
    void shouldDetectClassesOnlyIfNewAnswersAreUnlikely() throws IOException {
        assertThat(AnswerClasses.of(table(30, i -> "q" + i + "," + i % 3))).containsExactly("0", "1", "2");
        assertThat(AnswerClasses.of(table(30, i -> "q" + i + (i == 7 ? ",rare" : ",usual"))))
                .containsExactly("rare", "usual");
        assertThat(AnswerClasses.of(table(30, i -> "q" + i + ",a" + i))).isEmpty();
        // extraction, where most texts have nothing to extract
        assertThat(AnswerClasses.of(table(30, i -> "q" + i + (i < 5 ? ",name" + i : ",none"))))
                .isEmpty();
        assertThat(AnswerClasses.of(table(30, i -> "q" + i + ",<think>Hm.</think>" + i % 2)))
                .isEmpty();
    }

    @Test
    void shouldStopOnceOneClassIsLeftEvenIfAClassStartsAnother() {
        ClassTrie trie = new ClassTrie(
                List.of("a", "abc", "xyz"), name -> (name + ".").chars().toArray());
        TokenFilter filter =
                trie.untilDecided(Sampling.GREEDY).filters().orElseThrow().get();

        assertThat(filter.allowed().stream().toArray()).containsExactly('a', 'x');
        assertThat(filter.accept('a')).isFalse();
        assertThat(filter.allowed().stream().toArray()).containsExactly('.', 'b');
        assertThat(filter.accept('b')).isTrue();
        assertThat(Stream.of("ab", "a.", "x", "a")
                        .map(ids -> trie.classOf(ids.chars().toArray())))
                .containsExactly("abc", "a", "xyz", "");
        assertThat(trie.newFilter().accept('x')).isFalse();
    }

    @Test
    void shouldClassifyNewChineseTextsAndSayThatTheBaselineWins() throws IOException {
        List<String> rows = List.of("明天会下雨吗,天气", "今天气温多少度,天气", "播放一首歌曲,音乐", "我想听钢琴曲,音乐");
        List<String> classes = List.of("天气", "音乐");
        BagOfWords baseline = BagOfWords.train(table(rows.size(), rows::get), classes);

        ClassReport report = new ClassReport(
                classes,
                List.of(
                        new ClassReport.Prediction(prompt("周末下雨"), "天气", "音乐"),
                        new ClassReport.Prediction(prompt("来点钢琴"), "音乐", "天气"),
                        new ClassReport.Prediction(prompt("换首歌"), "音乐", "天气"),
                        new ClassReport.Prediction(prompt("北京的气温"), "天气", "天气")),
                Optional.of(baseline));

        assertThat(report.accuracy()).isEqualTo(new Accuracy(1, 4));
        assertThat(report.baselineAccuracy()).contains(new Accuracy(4, 4));
        assertThat(report.confusions())
                .containsExactly(new ClassReport.Confusion("音乐", "天气", 2), new ClassReport.Confusion("天气", "音乐", 1));
        assertThat(report.lines()).anyMatch(line -> line.startsWith("The baseline wins."));
    }

    @Test
    void shouldSampleLargeSortedDataFromStartToEnd() throws IOException {
        String filler = "x".repeat(5_000);
        BagOfWords baseline = BagOfWords.train(
                table(1_000, i -> filler + (i < 500 ? " sun,dry" : " rain,wet")), List.of("dry", "wet"));

        assertThat(baseline.examples()).isLessThan(500);
        assertThat(Stream.of("sun", "rain").map(text -> baseline.classify(prompt(text))))
                .containsExactly("dry", "wet");
    }
}
