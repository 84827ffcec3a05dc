package org.steelworks.data.clean;

import static org.assertj.core.api.Assertions.assertThat;

import java.text.Normalizer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.data.clean.recipe.OperatorRecipeReader;
import org.steelworks.data.clean.recipe.OperatorRegistry;
import org.steelworks.data.document.Document;

/** Checks that {@code steel-text-corrected} keeps text of any language, and converts only Chinese. */
final class LanguagesTest {
    private static final OperatorRecipe RECIPE =
            new OperatorRecipeReader(OperatorRegistry.standard()).bundled("steel-text-corrected");

    private static String cleaned(String text) {
        OperatorRecipe.Outcome outcome = RECIPE.run(new Document("a", 0, text));
        assertThat(outcome).isInstanceOf(OperatorRecipe.Kept.class);
        return outcome.document().text();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                // Japanese: ordinary, with headings, with little kana, without any, and in the old spelling
                "紅葉の時期には、東の門から庭園に入れます。",
                "開館時間\n\n午前九時開館\n\n資料の閲覧は無料です。\n個人的見解",
                "東京都議会議員選挙の開票結果速報",
                "長野県農業試験場、新品種開発計画を発表",
                "東海旅客鉄道株式会社 定時株主総会議事録",
                "東京国際大学 電気通信学科 後期日程",
                "登場人物\n「時間がない」\n「電車で行こう」",
                "議會ハ每年之ヲ召集シ國務ノ報告ヲ聽ク",
                "コンピュータ・ネットワーク関連機器、シーツ、ッシン",
                // Korean with hanja, and Vietnamese in Chữ Nôm
                "우리 學校의 圖書館은 東門 옆에 있습니다.",
                "農業協同組合法 第三條 組合은 法人으로 한다.",
                "조선의 실학(實學)은 경세치용(經世致用)을 내세웠다.",
                "𠊛些調𣎏權學習吧𫜵役於坦渃𧵑𨉟。",
                // names and terms in other languages
                "The train from Tokyo (東京) reaches Nagano (長野) before noon.",
                "The word is written 漢語 in Taipei and 汉语 in Beijing.",
                "Слово 電話 означает телефон.",
                // vowel signs and joiners
                "माझ्या काकाच्या मळ्यात या वर्षी चार नव्या गाया आल्या. त्या रोज सकाळी चारा खातात.",
                "मेरे चाचा के खेत में आज चार गायें हैं, वे सारा चारा खा जाती हैं।",
                "वाऱ्\u200Dयाने दार लावले, आता क्\u200Cष असे लिहा.",
                "আমার মামা কাল বাজারে যাবার আগে চা খাবার খাবেন।",
                "அவன் காலையில் கடைக்குச் சென்று பழம் வாங்கினான்.",
                "അവന്\u200D രാവിലെ കടയില്\u200D പോയി പഴം വാങ്ങി.",
                "ذَهَبَ الوَلَدُ إِلَى بَيْتِهِ وَمَعَهُ كِتَابُهُ.",
                "بچه\u200Cها به خانه\u200Cی همسایه می\u200Cروند و میوه می\u200Cخورند.",
                "הַיֶּלֶד הָלַךְ לַשּׁוּק וְקָנָה לֶחֶם.",
                // scripts without spaces between words, and further alphabets
                "วันนี้แม่ไปตลาดเพื่อซื้อผักและผลไม้ ๑ ถุง",
                "ខ្ញុំ\u200Bទៅ\u200Bផ្សារ\u200Bដើម្បី\u200Bទិញ\u200Bត្រី។",
                "ကျွန်တော် မနက်က ဈေးကို သွားပြီး ငါးဝယ်ခဲ့တယ်။",
                "ང་ཁ་སང་ཁྲོམ་ལ་ཕྱིན་ནས་ཇ་ཉོས་པ་ཡིན།",
                "እናቴ፡ዛሬ፡ወደ፡ገበያ፡ሄዳ፡ቡና፡ገዛች።",
                "Sáng nay mẹ tôi đi chợ ở đầu làng để mua cá và rau.",
                "Kırmızı ışığı ılık ırmağın kıyısında yaktı.",
                "Ua ʻike au i ka iʻa ʻulaʻula ma ke kai.",
            })
    void shouldKeepOtherLanguagesUnchanged(String text) {
        assertThat(cleaned(text)).isEqualTo(Normalizer.normalize(text, Normalizer.Form.NFC));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "圖書館開放時間與借閱規則 | 图书馆开放时间与借阅规则",
                "學而時習，溫故知新，則無憂矣。 | 学而时习，温故知新，则无忧矣。",
                "他們說這間麵店的湯頭很好，叫做幸福の麵。 | 他们说这间面店的汤头很好，叫做幸福の面。",
                "日語裡的ありがとう是表示感謝的話。 | 日语里的ありがとう是表示感谢的话。",
                "老師說「東京に行きます」，這句話的意思是要去東京。 | 老师说「東京に行きます」，这句话的意思是要去东京。",
                "這部韓劇裡常聽到안녕하세요，那是問候的話。 | 这部韩剧里常听到안녕하세요，那是问候的话。",
                "我們用 Gradle 和 Kotlin Multiplatform 來開發這個軟體。 | 我们用 Gradle 和 Kotlin Multiplatform 来开发这个软体。",
                "發現 config.yaml 與 settings.gradle 內容重複 | 发现 config.yaml 与 settings.gradle 内容重复",
                "<div class=\"article-body main-column\"><p>圖書館開放時間與借閱規則</p></div> | 图书馆开放时间与借阅规则",
                "電車は時間どおりに来ましたが、席はありません。我們的電車準時到了。 | 電車は時間どおりに来ましたが、席はありません。我们的电车准时到了。",
            })
    void shouldConvertChinese(String text, String expected) {
        assertThat(cleaned(text)).isEqualTo(expected);
    }

    @Test
    void shouldKeepTheTextAfterANul() {
        assertThat(cleaned("The first half\0 and the second half")).isEqualTo("The first half and the second half");
        assertThat(((Mapper) Cases.operator("chinese_convert_mapper", "{mode: t2s, careful: true}")).map("時間\0問題"))
                .isEqualTo("时间\0问题");
    }

    @Test
    void shouldTakeNoLetterOrMarkForASpecialCharacter() {
        StringBuilder letters = new StringBuilder();
        for (int c = 0; c < 0x10000; c++) {
            int type = Character.getType(c);
            if (Character.isLetter(c)
                    || type == Character.NON_SPACING_MARK
                    || type == Character.COMBINING_SPACING_MARK) {
                letters.append((char) c);
            }
        }
        assertThat(((Filter) Cases.operator("special_characters_filter", "{careful: true}")).measure(letters + ""))
                .isZero();
        assertThat(((Filter) Cases.operator("word_repetition_filter", "{rep_len: 1, careful: true}"))
                        .measure("का की के"))
                .isZero();
    }

    @Test
    void shouldKeepDataJuicersDecisionsWithoutCareful() {
        assertThat(((Mapper) Cases.operator("chinese_convert_mapper", "{mode: t2s}")).map("東の門"))
                .isEqualTo("东の门");
        assertThat(((Filter) Cases.operator("special_characters_filter", "{}")).measure("का"))
                .isEqualTo(0.5);
    }
}
