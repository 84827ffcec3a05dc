package org.steelworks.ops.node.dashboard.page;

import java.text.MessageFormat;
import java.util.Locale;
import java.util.Properties;
import java.util.Set;
import org.steelworks.core.io.Resources;
import org.steelworks.core.reason.Reason;
import org.steelworks.ops.node.http.Call;
import org.steelworks.ops.node.status.AlertMessages;

/** The dashboard's languages, each with its translations. */
public enum Language {
    EN("en", "English"),
    ZH("zh", "中文");

    /** The cookie that stores the selected language. */
    public static final String COOKIE = "steel_lang";

    private final String tag;
    private final String name;
    private final Properties translations;
    private final Properties reasonTemplates;
    private final AlertMessages alertMessages;

    Language(String tag, String name) {
        this.tag = tag;
        this.name = name;
        this.alertMessages = new AlertMessages(tag);
        this.translations = Resources.properties(Language.class, PageLayout.RESOURCES + "words_" + tag + ".properties");
        this.reasonTemplates = tag.equals("en")
                ? new Properties()
                : Resources.properties(Language.class, PageLayout.RESOURCES + "reasons_" + tag + ".properties");
    }

    /**
     * Selects the language from the query, the cookie or the Accept-Language header, in that order. Defaults to
     * English.
     */
    public static Language of(Call call) {
        String requestedTag =
                call.query().getOrDefault("lang", call.cookie(COOKIE).orElse(""));
        for (Language language : values()) {
            if (language.tag.equals(requestedTag)) {
                return language;
            }
        }
        String accepted = call.header("Accept-Language").orElse("").toLowerCase(Locale.ROOT);
        return accepted.startsWith(ZH.tag) ? ZH : EN;
    }

    public String tag() {
        return tag;
    }

    /** The language's native name. */
    String nativeName() {
        return name;
    }

    /** The translations of alerts. */
    public AlertMessages alertMessages() {
        return alertMessages;
    }

    /** The language that the language switch offers. */
    Language other() {
        return this == EN ? ZH : EN;
    }

    /** Returns the translation of a key, with {@code {0}}, {@code {1}}, … filled in. */
    String translate(String key, Object... arguments) {
        String template = this.translations.getProperty(key);
        if (template == null) {
            throw new IllegalArgumentException("no words for '" + key + "' in " + tag);
        }
        return arguments.length == 0 ? template : new MessageFormat(template, Locale.ROOT).format(arguments);
    }

    /** Translates a reason with its details. */
    public String translate(Reason reason) {
        return reason.render(
                code -> reasonTemplates.getProperty(code.key(), code.english()), translate("reason.separator"));
    }

    boolean has(String key) {
        return translations.containsKey(key);
    }

    Set<String> keys() {
        return translations.stringPropertyNames();
    }
}
