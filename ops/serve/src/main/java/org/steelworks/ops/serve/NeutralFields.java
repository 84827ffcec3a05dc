package org.steelworks.ops.serve;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Handles fields of other servers' APIs that clients send by default. Each is accepted if its value matches this
 * server's behaviour, and rejected by name otherwise.
 */
final class NeutralFields {
    /** These fields never affect the output, or do so only in combination with a rejected field. */
    private static final String[] IGNORED = {
        "user",
        "safety_identifier",
        "metadata",
        "prompt_cache_key",
        "prompt_cache_options",
        "prompt_cache_retention",
        "prediction",
        "cache_prompt",
        "keep_alive",
        "request_id",
        "chat_id",
        "session_id",
        "mirostat_tau",
        "mirostat_eta",
        "dry_base",
        "dry_allowed_length",
        "dry_penalty_last_n",
        "dry_sequence_breakers",
        "xtc_threshold",
        "dynatemp_exponent"
    };

    /** Maps a set of accepted no-op values, as JSON text, to the fields that accept them. */
    private static final Map<Set<String>, List<String>> NEUTRAL = Map.of(
            Set.of("0"),
            List.of(
                    "top_a",
                    "mirostat",
                    "mirostat_mode",
                    "min_tokens",
                    "min_keep",
                    "n_probs",
                    "dry_multiplier",
                    "xtc_probability",
                    "dynatemp_range",
                    "no_repeat_ngram_size",
                    "priority"),
            Set.of("1"),
            List.of("typical_p", "tfs_z", "tfs", "length_penalty", "num_beams"),
            Set.of("0", "-1"),
            List.of("top_n_sigma"),
            Set.of("false"),
            List.of(
                    "ignore_eos",
                    "use_beam_search",
                    "early_stopping",
                    "include_stop_str_in_output",
                    "continue_final_message",
                    "enable_search",
                    "safe_prompt",
                    "return_token_ids"),
            Set.of("true"),
            List.of("skip_special_tokens", "spaces_between_special_tokens", "add_generation_prompt"),
            Set.of("[]", "{}", "\"\""),
            List.of(
                    "stop_token_ids",
                    "bad_words",
                    "grammar",
                    "documents",
                    "plugins",
                    "transforms",
                    "extra_body",
                    "options"),
            Set.of("\"medium\""),
            List.of("verbosity"));

    private NeutralFields() {}

    static void check(RequestFields fields) {
        fields.ignore(IGNORED)
                .rejectUnlessNeutral(
                        "store",
                        "the server stores no completions",
                        Set.of("[]", "{}", "false", "\"none\"", "\"auto\""))
                .rejectUnlessNeutral(
                        "service_tier", "there is only one service tier", Set.of("\"auto\"", "\"default\""));
        NEUTRAL.forEach((values, names) -> names.forEach(name -> fields.rejectUnlessNeutral(
                name, "omit it, or send " + String.join(" or ", new TreeSet<>(values)), values)));
    }
}
