package org.steelworks.eval.source;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.data.read.input.SkippedFiles;
import org.steelworks.eval.fixture.TinyBenchmark;
import org.steelworks.eval.task.ChoiceBenchmark;
import org.steelworks.eval.task.answer.ChoiceItem;

class ChoiceDatasetTest {
    private static final String HEADER = ",Question,A,B,C,D,Answer\n";

    @TempDir
    private Path folder;

    private final SkippedFiles skippedFiles = new SkippedFiles();

    private ChoiceDataset cmmlu(int fewShotCount) throws IOException {
        return ChoiceDataset.read(
                folder,
                ChoiceBenchmark.CMMLU,
                new ChoiceDataset.Requirements("test", fewShotCount, true),
                skippedFiles);
    }

    private ChoiceDataset ceval(String split, int fewShotCount) throws IOException {
        return ChoiceDataset.read(
                folder, ChoiceBenchmark.CEVAL, new ChoiceDataset.Requirements(split, fewShotCount, true), skippedFiles);
    }

    private List<ChoiceItem> questions(String csv) throws IOException {
        write("test/arts.csv", csv);
        return cmmlu(0).subjects().get("arts").questions();
    }

    private void write(String name, String text) throws IOException {
        Path file = folder.resolve(name);
        Files.createDirectories(file.getParent());
        Files.writeString(file, text);
    }

    @Test
    void readsQuotedFieldsInTheFilesOrder() throws IOException {
        TinyBenchmark.write(folder);

        assertThat(cmmlu(0).subjects()).containsOnlyKeys("arts", "virology");
        List<ChoiceItem> questions = cmmlu(0).subjects().get("arts").questions();
        assertThat(questions).extracting(ChoiceItem::question).containsExactly("一加一", "红,绿", "他说\"好\"", "水", "木");
        assertThat(questions).extracting(ChoiceItem::letter).containsExactly("B", "A", "D", "C", "A");
    }

    @Test
    void readsWindowsLineEndsLineBreaksInFieldsAndByteOrderMarks() throws IOException {
        List<ChoiceItem> questions =
                questions("\uFEFF,Question,A,B,C,D,Answer\r\n0,\"一\n二\",a,b,c,d,C\r\n\r\n1,三,a,b,c,d,D");

        assertThat(questions).extracting(ChoiceItem::question).containsExactly("一\n二", "三");
        assertThat(questions.get(1).source()).endsWith("arts.csv, line 5");
        assertThat(questions.get(1).options()).containsExactly("a", "b", "c", "d");
    }

    @Test
    void keepsLoneCarriageReturnsStrayQuotesAndSpacesInFields() throws IOException {
        List<ChoiceItem> questions = questions(HEADER + "0,one\rtwo,\"a\" b,5\", c ,d,A\n1,three,a,b,c,d,B\n");

        assertThat(questions.get(0).question()).isEqualTo("one\rtwo");
        assertThat(questions.get(0).options()).containsExactly("a b", "5\"", " c ", "d");
        assertThat(questions.get(1).source()).endsWith("arts.csv, line 3");
    }

    @Test
    void shouldReportMissingFiles() throws IOException {
        assertThatThrownBy(() -> cmmlu(0))
                .isInstanceOf(NoSuchFileException.class)
                .hasMessageContaining("cmmlu has test/SUBJECT.csv");
        write("test/arts.csv", HEADER + "0,一,a,b,c,d,A\n");
        assertThatThrownBy(() -> ChoiceDataset.read(
                        folder, ChoiceBenchmark.CMMLU, new ChoiceDataset.Requirements("test", 0, false), skippedFiles))
                .hasMessageContaining("66 of 67 subjects of cmmlu are missing, such as agronomy")
                .hasMessageContaining("--partial");
    }

    @Test
    void shouldReportInvalidRowsByLine() {
        assertThatThrownBy(() -> questions(HEADER + "0,一,a,b,c,d,A\n1,二,a,b,c,d,E\n"))
                .hasMessageContaining("arts.csv, line 3: the answer is 'E'");
        assertThatThrownBy(() -> questions(HEADER + "0,一,a,b,c,d,A\n1,二,a,b,c,d,\n"))
                .hasMessageContaining("arts.csv, line 3: has no answer");
        assertThatThrownBy(() -> questions(HEADER + "0,一,a,,c,d,A\n"))
                .hasMessageContaining("arts.csv, line 2: option B is empty");
        assertThatThrownBy(() -> questions(HEADER + "0,一,a,b,c,d\n"))
                .hasMessageContaining("line 2: has 6 fields, the first row names 7");
        assertThatThrownBy(() -> questions(HEADER + "0,\"一,a,b,c,d,A\n"))
                .hasMessageContaining("line 2: a quoted field is not closed");
        assertThatThrownBy(() -> questions(",Question,A,B,C,Answer\n0,一,a,b,c,A\n"))
                .hasMessageContaining("there is no column for option D");
        assertThatThrownBy(() -> questions("question,x,y,z,answer\n一,a,b,c,A\n"))
                .hasMessageContaining("there is no column for option D");
        assertThatThrownBy(() -> questions(HEADER)).hasMessageContaining("arts.csv: holds no question");
        assertThatThrownBy(() -> questions("")).hasMessageContaining("arts.csv: holds no question");
    }

    @Test
    void readsOtherEncodingsAndRefusesBinaryFiles() throws IOException {
        String question = "村里的人每天早上什么时候去河边打水？";
        write("test/arts.csv", "");
        for (String encoding : List.of("GB18030", "UTF-16")) {
            Files.writeString(
                    folder.resolve("test/arts.csv"),
                    HEADER + "0," + question + ",天亮以前,中午的时候,不知道,没有人去,A\n",
                    Charset.forName(encoding));
            assertThat(cmmlu(0).subjects().get("arts").questions().get(0).question())
                    .isEqualTo(question);
        }
        Files.write(folder.resolve("test/arts.csv"), new byte[] {0, 1, (byte) 0xFF, 0, 0, (byte) 0xD8, 2, 0, 0, 0});
        assertThatThrownBy(() -> cmmlu(0))
                .isInstanceOf(InvalidTaskData.class)
                .hasMessageContainingAll("arts.csv", "UTF-8");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "sep=;\r\nquestion;A;B;C;D;answer\r\nWhich?;oat;rye;corn;rice;B\r\n;;;;;\r\n",
                "\uFEFF\"Question\",A,B,C,D,Answer,\rWhich?,oat,rye,corn,rice,b,\r",
                "Grain quiz,,,,,\n\nquestion,Options,,,,answer\nquestion,A,B,C,D,answer\nWhich?,oat,rye,corn,rice,B\n",
                "question, A, B, C, D, answer\nWhich?, oat, rye, corn, rice, B\n",
                "question,subject,option1,option2,option3,option4,answer\nWhich?,grain,oat,rye,corn,rice,B\n",
                "answer,Option D,Option C,Option B,Option A,question,E\n(B),rice,corn,rye,oat,Which?,\n",
                "题目,选项A,选项B,选项C,选项D,答案\nWhich?,oat,rye,corn,rice,Ｂ\n",
                "question,choices,label\nWhich?,\"['oat', 'rye', 'corn', 'rice']\",1\n",
                "id,question,first,second,third,fourth,answer\n7,Which?,oat,rye,corn,rice,rye\n",
                "number,question,w,x,y,z,answer,author\n7,Which?,oat,rye,corn,rice,B,Ann\n",
                "answer,question,w,x,y,z\nB,Which?,oat,rye,corn,rice\n",
                "question,choices,answer\nWhich?,['oat' 'rye' 'corn' 'rice'],1\n",
                "question,choices,answerKey\nWhich?,\"{'text': ['oat', 'rye', 'corn', 'rice'], 'label': ['1', '2', '3', '4']}\",2\n",
                "question,A,B,C,D,answer,text\nWhich?,oat,rye,corn,rice,B,Which? Answer: B\n",
                "Which?\toat\trye\tcorn\trice\t1\t\n"
            })
    void findsColumnsByName(String csv) throws IOException {
        assertThat(questions(csv)).singleElement().satisfies(item -> {
            assertThat(item.question()).isEqualTo("Which?");
            assertThat(item.options()).containsExactly("oat", "rye", "corn", "rice");
            assertThat(item.letter()).isEqualTo("B");
        });
    }

    @Test
    void lettersAsOptionsAreNotAHeader() throws IOException {
        assertThat(questions("Which vitamin?,A,B,C,D,C\nWhich grade?,D,C,B,A,A\n"))
                .hasSize(2);
    }

    @Test
    void anOptionThatIsAColumnNameIsNotAHeader() throws IOException {
        assertThat(questions("Which grain?,oat,rye,corn,rice,A\nWhich part?,root,stem,leaf,seed,B\n"))
                .hasSize(2);
    }

    @Test
    void shouldReportUnusedGsm8kFilesAndColumns() throws IOException {
        write("test_a.csv", "Body,Question,Answer\nAnn has 2 sacks.,How many?,2\n");
        write("test_b.csv", "Question,Answer\nOne and one?,2\n");

        assertThat(Gsm8kFile.problems(folder, skippedFiles)).hasSize(1);
        assertThat(String.join("\n", skippedFiles.summarize()))
                .contains("test_b.csv was skipped", "the column Body is not used");
    }

    @Test
    void shouldEscapeControlCharactersInErrorMessages() {
        assertThatThrownBy(() -> questions(
                        HEADER + "0,Which grain grows best in the cold fields of the north?,a,b,c,d,\033[2J\n"))
                .hasMessageContaining("the answer is '\\x1b[2J'");
    }

    @Test
    void shouldPrependThePassageAndReportUnusedColumns() throws IOException {
        List<ChoiceItem> questions =
                questions("question,Passage,A,B,C,D,answer,hint\nWho?,Ann mills.,a,b,c,d,A,A name\n");

        assertThat(questions.get(0).question()).isEqualTo("Ann mills.\nWho?");
        assertThat(skippedFiles.summarize())
                .singleElement()
                .asString()
                .contains("arts.csv: the column hint is not used");
    }

    @Test
    void neverDropsOrShiftsAnOption() throws IOException {
        assertThatThrownBy(() -> questions("question,A,B,C,D,E,answer\nWho?,a,b,c,d,e,A\n"))
                .hasMessageContaining("arts.csv, line 2: has 5 options");
        assertThatThrownBy(() -> questions("question,v,w,x,y,z,answer\nWho?,a,b,c,d,e,A\n"))
                .hasMessageContaining("there is no column for option A");
        assertThatThrownBy(() -> questions("Who?,a,b,c,d,B,A\n")).hasMessageContaining("line 1: has 7 fields");
        assertThatThrownBy(() -> questions("question,A,B,C,D,D,answer\nWho?,a,b,c,d,e,A\n"))
                .hasMessageContaining("two columns are named D");
        assertThatThrownBy(() -> questions("Frage,A,B,C,D,answer\nWer?,a,b,c,d,A\n"))
                .hasMessageContaining("there is no column for the question");
        String numbered = "question,option1,option2,option3,option4,answer\nWho?,a,b,c,d,2\n";
        assertThatThrownBy(() -> questions(numbered)).hasMessageContaining("count from 0 or from 1");
        assertThat(questions(numbered + "Who?,a,b,c,d,4\n"))
                .extracting(ChoiceItem::letter)
                .containsExactly("B", "D");
        assertThat(questions(numbered + "Who?,a,b,c,d,0\n"))
                .extracting(ChoiceItem::letter)
                .containsExactly("C", "A");
    }

    @Test
    void skipsStrayFiles() throws IOException {
        for (String stray : List.of(
                "._arts.csv",
                "~$arts.xlsx",
                ".ipynb_checkpoints/arts-checkpoint.csv",
                "arts.json",
                "results.json",
                "scores.xlsx")) {
            write("test/" + stray, "stray");
        }

        assertThat(questions(HEADER + "0,一,a,b,c,d,A\n")).hasSize(1);
        assertThat(cmmlu(0).subjects()).containsOnlyKeys("arts");
        assertThat(skippedFiles.summarize()).anyMatch(note -> note.contains("end its name in _test"));
    }

    /** The files come from tools/make_table_cases.py. */
    @Test
    void shouldReadTheHuggingFaceHubLayout() throws IOException, URISyntaxException {
        Path hub = Path.of(getClass().getResource("/hub").toURI());
        ChoiceDataset mmlu = ChoiceDataset.read(
                hub.resolve("mmlu"),
                ChoiceBenchmark.MMLU,
                new ChoiceDataset.Requirements("test", 1, true),
                skippedFiles);

        assertThat(mmlu.subjects()).containsOnlyKeys("anatomy");
        assertThat(mmlu.subjects().get("anatomy").questions())
                .extracting(item -> item.question() + item.options() + item.letter())
                .containsExactly("Which bone?[w, x, y, z]C", "Which joint?[w, x, y, z]A");
        assertThat(mmlu.subjects().get("anatomy").examples().get(0).question()).isEqualTo("Which rib?");
        assertThat(subjects(hub.resolve("mmlu"), ChoiceBenchmark.MMLU, "val")
                        .get("anatomy")
                        .questions()
                        .get(0)
                        .question())
                .isEqualTo("Which nerve?");
        assertThat(subjects(hub.resolve("mmlu/all"), ChoiceBenchmark.MMLU, "test"))
                .containsOnlyKeys("anatomy", "virology");
        assertThat(subjects(hub.resolve("ceval"), ChoiceBenchmark.CEVAL, "val")
                        .get("law")
                        .questions()
                        .get(0)
                        .letter())
                .isEqualTo("B");
        assertThat(subjects(hub.resolve("ceval"), ChoiceBenchmark.CEVAL, "test")
                        .get("law")
                        .questions()
                        .get(0)
                        .hasAnswer())
                .isFalse();
        assertThat(Gsm8kFile.problems(hub.resolve("gsm8k"), skippedFiles))
                .containsExactly(new Gsm8kFile.Problem("Two and three sacks?", "Add.\n#### 5"));
        assertThat(Gsm8kFile.fewShotExamples(hub.resolve("gsm8k"), 1, skippedFiles)
                        .get(0)
                        .question())
                .isEqualTo("One and one?");
        assertThat(skippedFiles.summarize()).isEmpty();
    }

    private Map<String, ChoiceDataset.Subject> subjects(Path data, ChoiceBenchmark benchmark, String split)
            throws IOException {
        return ChoiceDataset.read(data, benchmark, new ChoiceDataset.Requirements(split, 0, true), skippedFiles)
                .subjects();
    }

    @Test
    void shouldRejectMoreFewShotExamplesThanAvailable() throws IOException {
        TinyBenchmark.write(folder);

        assertThat(cmmlu(0).subjects().get("arts").examples()).isEmpty();
        assertThat(cmmlu(1).subjects().get("arts").examples())
                .extracting(ChoiceItem::question)
                .containsExactly("日");
        assertThatThrownBy(() -> cmmlu(3)).hasMessageContaining("holds 2 examples, 3 were asked for");
        Files.delete(folder.resolve("dev/arts.csv"));
        assertThatThrownBy(() -> cmmlu(1)).isInstanceOf(NoSuchFileException.class);
    }

    @Test
    void shouldAllowMissingAnswersOnlyInHiddenSplits() throws IOException {
        write("val/law_val.csv", "id,question,A,B,C,D,answer\n0,一,a,b,c,d,A\n");
        write("test/law_test.csv", "id,question,A,B,C,D\n0,一,a,b,c,d\n");
        write("test/logic_test.jsonl", "{\"question\":\"二\",\"A\":\"1\",\"B\":2,\"C\":3,\"D\":4,\"answer\":\"\"}\n");

        assertThat(ceval("val", 0).subjects().get("law").questions().get(0).letter())
                .isEqualTo("A");
        assertThat(ceval("test", 0).subjects().values())
                .allMatch(subject -> !subject.questions().get(0).hasAnswer());
        write("val/law_val.csv", "id,question,A,B,C,D\n0,一,a,b,c,d\n");
        assertThatThrownBy(() -> ceval("val", 0)).hasMessageContaining("law_val.csv, line 2: has no answer");
    }

    /** All splits are in one folder. A file without a split suffix is not used for few-shot examples. */
    @Test
    void shouldReadAllSplitsFromOneFolder() throws IOException {
        write("law_val.csv", "id,question,A,B,C,D,answer\n0,一,a,b,c,d,A\n");
        write("law_dev.csv", "id,question,A,B,C,D,answer,explanation\n0,二,a,b,c,d,A,因为\n");
        assertThat(ceval("val", 1).subjects()).containsOnlyKeys("law");
        assertThat(ceval("val", 1).subjects().get("law").examples())
                .extracting(ChoiceItem::question)
                .containsExactly("二");

        Files.delete(folder.resolve("law_dev.csv"));
        Files.move(folder.resolve("law_val.csv"), folder.resolve("law.csv"));
        assertThatThrownBy(() -> ceval("val", 1)).hasMessageContaining("law.csv: there is no such file");
    }
}
