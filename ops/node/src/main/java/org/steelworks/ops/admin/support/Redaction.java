package org.steelworks.ops.admin.support;

import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/** Keeps secrets out of support bundles and pages. */
public final class Redaction {
    private static final String PLACEHOLDER = "(left out)";
    /** Matches the names of files that contain too many secrets to redact. */
    private static final Pattern FILES = Pattern.compile(
            "token.*|.*\\.(join|invite|p12|pem|key|jks|pfx|db)|.*(secret|password|credential).*",
            Pattern.CASE_INSENSITIVE);

    /** Patterns of secrets in text. Group 1 captures the prefix before the secret, which is kept. */
    private static final List<Pattern> SECRET_PATTERNS = List.of(
            Pattern.compile("(\\b)steel_[A-Za-z0-9_-]{16,}"),
            Pattern.compile("(\\b)(?:hf_|sk-|gh[pousr]_)[A-Za-z0-9_-]{16,}"),
            Pattern.compile(
                    "(?i)(--(?:[a-z]+[-_])?(?:password|secret|key|token)(?:\",\\s*\"|\\s+(?![\"'-])))[^\\s\"]{3,}"),
            Pattern.compile("(?i)([?&](?:sig|key|auth)=)[^\\s\"'&]+"),
            Pattern.compile("(?i)(bearer\\s+)[!-~]{8,}"),
            Pattern.compile("(hooks\\.slack\\.com/|/open-apis/bot/v2/hook/|--notify[= ](?=\\S*://))[^\\s\"'\\\\]+"),
            Pattern.compile("((?:Credential|Signature)=)[\\w%/+-]{8,}"),
            Pattern.compile("(://[^/\\s:@]*:)[^/\\s@]+(?=@)"),
            Pattern.compile(
                    "(?i)((?:password|passwd|secret|(?:api|access|secret)[_-]?key(?:[_-]?id)?|token)[\"']?\\s*[=:]\\s*[\"']?)[^\\s\"',;}]{3,}"),
            Pattern.compile("(?s)()-----BEGIN [A-Z ]*PRIVATE KEY-----.*?(?:-----END [A-Z ]*PRIVATE KEY-----|$)"));

    private Redaction() {}

    static boolean isSecretFile(Path file) {
        return FILES.matcher(file.getFileName().toString()).matches();
    }

    public static String redact(String text) {
        String redacted = text;
        for (Pattern secret : SECRET_PATTERNS) {
            redacted = secret.matcher(redacted).replaceAll("$1" + PLACEHOLDER);
        }
        return redacted;
    }
}
