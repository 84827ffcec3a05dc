package org.steelworks.eval.source;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.eval.fixture.TinyExam;
import org.steelworks.eval.task.ChoiceExam;
import org.steelworks.eval.task.answer.ChoiceItem;

class ExamFolderTest {
    private static final String HEADER = ",Question,A,B,C,D,Answer\n";

    @TempDir
    private Path folder;

    private ExamFolder cmmlu(int examples) throws IOException {
        return ExamFolder.read(folder, ChoiceExam.CMMLU, new ExamFolder.Wanted("test", examples, true));
    }

    private ExamFolder ceval(String part, int examples) throws IOException {
        return ExamFolder.read(folder, ChoiceExam.CEVAL, new ExamFolder.Wanted(part, examples, true));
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
        TinyExam.write(folder);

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
    void missingFilesAreNamed() throws IOException {
        assertThatThrownBy(() -> cmmlu(0))
                .isInstanceOf(NoSuchFileException.class)
                .hasMessageContaining("cmmlu has test/SUBJECT.csv");
        write("test/arts.csv", HEADER + "0,一,a,b,c,d,A\n");
        assertThatThrownBy(() -> ExamFolder.read(folder, ChoiceExam.CMMLU, new ExamFolder.Wanted("test", 0, false)))
                .hasMessageContaining("66 of 67 subjects of cmmlu are missing, such as agronomy")
                .hasMessageContaining("--partial");
    }

    @Test
    void wrongRowsAreNamedByLine() {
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
        assertThatThrownBy(() -> questions(",Question,A,B,C,Answer\n"))
                .hasMessageContaining("there is no column for option D");
        assertThatThrownBy(() -> questions("question,x,y,z,answer\n"))
                .hasMessageContaining("there is no column for option D");
        assertThatThrownBy(() -> questions(HEADER)).hasMessageContaining("arts.csv: holds no question");
        assertThatThrownBy(() -> questions("")).hasMessageContaining("arts.csv: holds no question");
    }

    @Test
    void otherEncodingsAreRefused() throws IOException {
        write("test/arts.csv", "");
        Files.write(folder.resolve("test/arts.csv"), "0,caf\u00E9".getBytes(StandardCharsets.ISO_8859_1));
        assertThatThrownBy(() -> cmmlu(0)).hasMessageContaining("is not UTF-8");
    }

    @Test
    void moreExamplesThanThereAreAreRefused() throws IOException {
        TinyExam.write(folder);

        assertThat(cmmlu(0).subjects().get("arts").examples()).isEmpty();
        assertThat(cmmlu(1).subjects().get("arts").examples())
                .extracting(ChoiceItem::question)
                .containsExactly("日");
        assertThatThrownBy(() -> cmmlu(3)).hasMessageContaining("holds 2 examples, 3 were asked for");
        Files.delete(folder.resolve("dev/arts.csv"));
        assertThatThrownBy(() -> cmmlu(1)).isInstanceOf(NoSuchFileException.class);
    }

    @Test
    void answersThatAreSecretMayBeMissing() throws IOException {
        write("val/law_val.csv", "id,question,A,B,C,D,answer\n0,一,a,b,c,d,A\n");
        write("test/law_test.csv", "id,question,A,B,C,D\n0,一,a,b,c,d\n");
        write("test/logic_test.jsonl", "{\"question\":\"二\",\"A\":\"1\",\"B\":2,\"C\":3,\"D\":4,\"answer\":\"\"}\n");

        assertThat(ceval("val", 0).subjects().get("law").questions().get(0).letter())
                .isEqualTo("A");
        assertThat(ceval("test", 0).subjects().values())
                .allMatch(subject -> !subject.questions().get(0).answered());
        write("val/law_val.csv", "id,question,A,B,C,D\n0,一,a,b,c,d\n");
        assertThatThrownBy(() -> ceval("val", 0)).hasMessageContaining("law_val.csv, line 2: has no answer");
    }

    /** All parts in one folder; questions without a part's name are no examples. */
    @Test
    void partsMayLieTogether() throws IOException {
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
