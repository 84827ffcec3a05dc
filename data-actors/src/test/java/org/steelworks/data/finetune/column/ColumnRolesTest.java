package org.steelworks.data.finetune.column;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.spec.FieldRole;
import org.steelworks.core.spec.RunKind;
import org.steelworks.data.finetune.example.AnswerClasses;
import org.steelworks.data.finetune.example.AnswerKeyRule;
import org.steelworks.data.finetune.example.DataLayout;
import org.steelworks.data.finetune.example.ExampleSplit;
import org.steelworks.data.read.record.DeclaredColumns;
import org.steelworks.data.read.record.RawLine;

/** Tests one consideration of the column rule at a time, on small tables. */
class ColumnRolesTest {
    private static final List<String> WORDS =
            List.of("mill wheel river grain sack flour stone bridge cart rain barn loaf".split(" "));

    @TempDir
    Path folder;

    private final Random random = new Random(1);

    private String words(int count) {
        return random.ints(count, 0, WORDS.size()).mapToObj(WORDS::get).collect(Collectors.joining(" "));
    }

    /** In a row, @N is N words, # is the row's number, ~ is a random number, and &lt;a/b&gt; takes its values in turn. */
    private Path write(String name, String header, String row) throws IOException {
        List<String> lines = new ArrayList<>(header == null ? List.of() : List.of(header));
        for (int i = 0; i < 60; i++) {
            int number = i;
            lines.add(Pattern.compile("@([0-9]+)|<(.*?)>")
                    .matcher(row)
                    .replaceAll(match -> {
                        if (match.group(1) != null) {
                            return words(Integer.parseInt(match.group(1)));
                        }
                        String[] values = match.group(2).split("/", -1);
                        return values[number % values.length];
                    })
                    .replace("#", "" + i)
                    .replace("~", "" + random.nextInt(90_000))
                    .replace('`', '"'));
        }
        return Files.write(folder.resolve(name), lines);
    }

    private DataLayout layout(String header, String row) throws IOException {
        return DataLayout.of(
                List.of(write(row.startsWith("{") ? "rows.jsonl" : "rows.csv", header, row)), Map.of(), false);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ,text,label | ~,@8,<a/b> | text | label
            ,text,label | <0/1/2/3/4>,@8,<a/b> | text | label
            text,intent_id | @8,<1/2/3> | text | intent_id
            text,queue_id | @8,<1/2/3> | text | queue_id
            text,user_id | @8,<1/2/3> | text |
            text,label | @8,</a/b/a/b/a/b/a/b/a/b/a/b> | text | label
            text,queue | @8,</a/b/a/b> | text | queue
            label,meaning,sentence | <1/2>,<car/game>,@8 | sentence | meaning
            text,label,note | @5,<a/b>,<it is all about cars and their engines/it is about games and their players> | text | label
            text,queue,queue_code | @8,<cars/games>,<7/9> | text | queue
            text,stars,label | @8,<1/2/4/5>,<bad/bad/good/good> | text | label
            text,label,label_text | @8,<true/false>,<spam/ham> | text | label_text
            text,label,label_text | @8,#,name of class # | text | label_text
             | <1/2/3/4>,@5,@10 | column 2 column 3 | column 1
             | <ham/spam>,@9 | column 2 | column 1
            0,1 | @9,<0/1> | 0 | 1
            sentence,label | @7,<statement/command/question> | sentence | label
            title,lead,desk | @5,@14,<home/world> | title lead | desk
            en,id | @8,@8 | en | id
            en,es | @8,@8 | en | es
            en,de,domain | @8,@9,<law/it> | en | de
            source,target | w#x,v#y | source | target
            source,simple | @6,@5 | source | simple
            word,definition | w#x,@9 | word | definition
            title,abstract | @6,@70 | title | abstract
            n,square | #,~ | n | square
            text,price | @9,~ | text | price
            sentence,date | @9,2020-01-<10/11/12> | sentence | date
            text,language | @9,<en/fr> | text | language
            text,language | @90,<en/fr> | text |
            text,url,ext,score | @90,https://a.example/#,<py/c>,<3/4/5> | text |
            text,url,category | @90,https://a.example/#,<home/world> | text | category
            target,user,text | <0/4>,u#x,@9 | text | target
            text,toxic,threat | @9,<0/1>,<0/0/1> | text | toxic threat
            age,symptoms,diagnosis | <20/31/45/52/67/70/81>,@9,<flu/cold> | age symptoms | diagnosis
            colour,size,legs,animal | <red/grey/grey>,<s/m/l/xl/xs>,<2/4/6/8>,<bird/beast/beast/beast> | colour size legs | animal
            sentence,aspect,polarity | @9,<food/staff/price>,<good/bad> | sentence aspect | polarity
            text,label,explanation | @9,<a/b>,@20 | text | label
            mr,ref1,ref2 | @6,@9,@9 | mr | ref1
            ItemID,Sentiment,SentimentText | #,<0/1>,@9 | SentimentText | Sentiment
            a,b,sum | ~,~,~ | a b | sum
            date,event | 2020-01-<10/11/12>,@9 | date | event
            topic,essay | @4,@60 | topic | essay
            product,price,description | @2,~,@20 | product price | description
            src,tgt,lang | @8,@8,<de/fr> | src lang | tgt
            text,label_1,label_2 | @9,<a/b>,<x/y/z> | text | label_1 label_2
            text,page,quality_score | @90,<1/2/3>,0.~ | text |
             | {`text`: `@9`, `entity`: {`text`: `@2`, `type`: `<a/b>`}} | text | entity
            context,question,answers | @20,@6,[`noon`] | context question | answers
            typed,wrong_ids,fixed | @9,[<1/2/3>],@9 | typed | fixed
             | {`order`: `@9`, `form`: {`item`: `@1`, `count`: <1/2>}} | order | form
             | {`tokens`: [`@1#`, `@1#`, `x#y`, `a`], `ner_tags`: [0, 0, <1/2>, 0]} | tokens | ner_tags
             | {`text`: `@90`, `meta`: {`set_name`: `<web/books>`}} | text |
            setup,question,answer | @15,@6,~ | setup question | answer
            question,answer,text | @6,<yes/no>,@60 | question text | answer
            question,answer,wiki | @6,<yes/no>,@60 | question wiki | answer
            question,answer,background | @6,@12,@60 | question background | answer
            question,answer,remark | @6,@12,@15 | question | answer
            wiki,question,answer | @20 w#x @20,@6,w#x | wiki question | answer
            question,wiki,answer | @6,@20 w#x @20,w#x | question wiki | answer
            fact,question,answer | @8 w#x,@6,w#x | fact question | answer
            问题,材料,答案 | @6,@30,@2 | 问题 材料 | 答案
            title,body,answer | @8,@40,@30 | title body | answer
            instruction,input,table,output | @6,<mill and barn/>,@30,@9 | instruction input table | output
            question,body,answer | @6,<the cart took all the flour to the barn//the rain fell on the old stone bridge>,~ | question body | answer
            question,worked,answer | @9,@20 which leaves #7 sacks,#7 | question | answer
            worked,question,answer | @20 so that is #7,@9,#7 | question | answer
            worked,question,answer | @20 soñar con #7,@9,#7 | worked question | answer
            question,answer,why | @9,<yes/no>,<Yes/No>. @20 | question | answer
            question,draft,answer | @9,Let me think. @30,@12 | question | answer
            question,expr,answer | @9,( # + 3 ) * 2 - 1,~ | question | answer
            question,explanation,answer | @9,@20,~ | question | answer
            question,answer,how | @9,#7,add both to get #7 and @20 | question | answer
            question,answer,notes | @9,@2,@12 | question | answer
            body,question,answer | @4,@6,~ | body question | answer
            body,ask,equation,answer | @15,@6?,+ number0 number#,~ | body ask | answer
            device,intent,text | <lamp/lamp/radio/radio/post/post>,<on/dim/play/off/send/query>,@3 <lamp/lamp/radio/radio/post/post> @3 | text | intent
             | {`ask`: `@8?`, `parts`: [`@20`, `@20`], `heads`: [`<aim/goal>`, `result`], `finding`: `@20`} | ask parts heads | finding
            question,answer,question_de | @9,~,@9 | question | answer
            passage,question,worked,answer | @30,@9,@20 which leaves #7,#7 | passage question | answer
            question,options,solution,answer | @9,@8,@30,<A/B/C> | question options | answer
            src,solution,label | @9,@30,<right/wrong> | src solution | label
            area,intent,text | <lamp/lamp/radio/radio/post/post>,<on/off/play/off/send/query>,@7 | text | intent
            scenario,intent,text | <lamp/radio>,<on/off/query>,@7 | text | intent
            channel,intent,text | <phone/mail>,<on/off/query>,@7 | channel text | intent
            aspect,polarity,text | <food/food/staff/staff>,<good/mixed/bad/mixed>,@4 <food/food/staff/staff> @4 | aspect text | polarity
            title,poem,tags | @3,@30,</////////spring> | title | poem
            text,tags | @9,<//spring///war> | text | tags
             | {`title`: `@3`, `poem`: `@30`, `tags`: [<`war`/////////`spring`///////>]} | title | poem
             | {`question`: `@8`, `tags`: [`<a/b/c>`], `accepted_answer`: `@30`} | question | accepted_answer
             | {`question`: `@8`, `tags`: [`<a/b/c>`]} | question | tags
             | {`question`: `@8`, `parts`: [`@20`, `@20`], `labels`: [`<aim/goal>`, `result`], `holds`: `<yes/no>`} | question parts | holds
             | {`sentences`: [`@20`, `@20`], `labels`: [`<aim/goal>`, `result`]} | sentences | labels
            """)
    void shouldChooseTheRoles(String header, String row, String prompt, String answer) throws IOException {
        DataLayout layout = layout(header, row);

        assertThat(Stream.of("prompt|text", "answer")
                        .map(role -> String.join(" ", PublicLayoutsTest.withRole(layout, role))))
                .as("%s", layout.roles())
                .containsExactly(prompt, answer == null ? "" : answer);
    }

    @Test
    void shouldExplainEveryColumnAndNameTheRunnerUp() throws IOException {
        assertThat(layout("id,text,topic,label,country,note", "#,@9,<a/b/c>,<x/y>,fr,")
                        .roles()
                        .lines())
                .containsExactly(
                        "Column id: unused (a row number or an identifier)",
                        "Column text: prompt",
                        "Column topic: unused (another label or annotation)",
                        "Column label: answer (2 classes in the sample)",
                        "Column country: unused (the same in every row)",
                        "Column note: unused (empty)",
                        "Another reading is possible. To select it, give --prompt text --answer topic");
    }

    @Test
    void shouldSayWhatSpeaksAgainstALongText() throws IOException {
        assertThat(layout(
                                "body,question,worked,answer,full",
                                "@12,how many are in # carts,@9 = #7,#7,@9 how many are in # carts")
                        .roles()
                        .lines())
                .containsExactly(
                        "Column body: prompt",
                        "Column question: prompt",
                        "Column worked: unused (it gives the answer away)",
                        "Column answer: answer",
                        "Column full: unused (another form of the question)");
    }

    @Test
    void shouldAddAPassageToPairsAndRewardPromptsButNotToAGivenPrompt() throws IOException {
        Map<FieldRole, String> withBody = Map.of(FieldRole.PROMPT, "body: {body}\nprompt: {prompt}");
        DataLayout pairs = layout("body,prompt,chosen,rejected,review", "@20,@6,@9,@9,@20");
        List<Path> prompts = List.of(write("prompts.csv", "body,prompt,checks", "@20,@6,@20"));
        List<Path> sums = List.of(write("sums.csv", "body,prompt,answer", "@20,@6,~"));

        assertThat(pairs.content()).isEqualTo(DataLayout.Content.PAIRS);
        assertThat(pairs.fields()).isEqualTo(withBody);
        assertThat(DataLayout.of(prompts, Map.of(), true).fields()).isEqualTo(withBody);
        assertThat(DataLayout.forScoring(sums, Map.of(), false).fields()).isEqualTo(withBody);
        assertThat(DataLayout.of(sums, Map.of(FieldRole.ANSWER, "answer"), false)
                        .fields())
                .containsAllEntriesOf(withBody);
        assertThat(DataLayout.of(sums, Map.of(FieldRole.PROMPT, "prompt"), false)
                        .fields())
                .isEqualTo(Map.of(FieldRole.PROMPT, "prompt"));
    }

    @Test
    void shouldExplainTheDefaultJsonOfPandas() throws IOException {
        Path file = Files.writeString(
                folder.resolve("rows.json"), "{\"text\":{\"0\":\"a\",\"1\":\"b\"},\"label\":{\"0\":1,\"1\":0}}");

        assertThatThrownBy(() -> DataLayout.of(List.of(file), Map.of(), false)).hasMessageContaining("orient=");
    }

    @Test
    void shouldRefuseATie() {
        assertThatThrownBy(() -> layout("text,sentiment,topic", "@9,<x/y>,<a/b/c>"))
                .hasMessageContainingAll("--answer sentiment", "--answer topic");
    }

    @Test
    void shouldRefuseAColumnOfMissingLabels() throws IOException {
        DataLayout layout = layout("text,label", "@9,");

        assertThatThrownBy(() -> ExampleSplit.write(layout, List.of(), RunKind.SFT, AnswerKeyRule.NONE, folder))
                .hasMessageContainingAll("label has no labels", "--text-field");
    }

    @Test
    void shouldReadATabSeparatedTextFileAsATableAndIndentedProseAsADocument() throws IOException {
        assertThat(DataLayout.of(List.of(write("a.txt", "text\tlabel", "@9\t<a/b>")), Map.of(), false)
                        .fields())
                .containsEntry(FieldRole.ANSWER, "label");
        assertThatThrownBy(() -> DataLayout.of(List.of(folder), Map.of(), false))
                .hasMessageContaining("holds tables in .txt files");
        for (String line : List.of("\t@9", "#\t@9")) {
            assertThat(DataLayout.of(List.of(write("b.txt", null, line)), Map.of(), false)
                            .fields())
                    .isEmpty();
        }
    }

    @Test
    void shouldTrainOnSetsOfLabelsIncludingTheEmptyOne() throws IOException {
        assertThat(AnswerClasses.of(layout(null, "{`text`: `@9`, `labels`: [</`b`, `a`/`a`, `b`/`a`>]}")
                        .spec()))
                .containsExactly("a", "a\nb", "none");
    }

    @Test
    void shouldWarnAboutSpellingsAndHoldOutAFoldersValidationSplit() throws IOException {
        Path set = Files.createDirectory(folder.resolve("set"));
        write("set/train.csv", "text,label", "@9,<refund/log_in>");
        write("set/validation.csv", "text,label", "@9,<Refund/log_in>");

        ExampleSplit split = ExampleSplit.write(
                DataLayout.of(List.of(set), Map.of(), false), List.of(set), RunKind.SFT, AnswerKeyRule.NONE, folder);

        assertThat(List.of(split.train(), split.heldOut())).containsExactly(60, 60);
        assertThat(split.report())
                .anyMatch(line -> line.startsWith("warning") && line.contains("\"Refund\" and \"refund\""));
    }

    @Test
    void shouldSampleTheEndOfASortedFileInBoundedMemory() {
        RowSample sample = new RowSample();
        byte[] row = new byte[100_000];
        for (int i = 0; i < 100_000; i++) {
            sample.add(new RawLine(i, i, row, "", false), () -> DeclaredColumns.NONE);
        }

        assertThat(sample.lines(Integer.MAX_VALUE))
                .hasSizeLessThan(100)
                .anyMatch(line -> line.index() < 10_000)
                .anyMatch(line -> line.index() > 90_000);
    }
}
