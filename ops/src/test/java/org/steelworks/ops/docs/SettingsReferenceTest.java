package org.steelworks.ops.docs;

import static org.steelworks.core.testkit.ReferencePage.code;
import static org.steelworks.core.testkit.ReferencePage.escape;

import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigRenderOptions;
import com.typesafe.config.ConfigValue;
import java.io.File;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.steelworks.core.testkit.ReferencePage;

class SettingsReferenceTest {
    /** An internal section, omitted from the reference because users do not set it. */
    private static final String INTERNAL_SECTION = "counted-mailbox";

    private final ReferencePage page = new ReferencePage("Settings");

    @Test
    void shouldDocumentEverySetting() throws IOException {
        page.paragraph(
                "Settings configure a node, whereas [recipes](recipe.md) configure a job. Put them in a HOCON file"
                        + " and pass it to `steel node --config FILE`. Unknown keys are refused.");
        page.table("Environment variable", "Meaning");
        page.row(
                "`STEEL_CLUSTER`, `STEEL_TOKEN`, `STEEL_CA`", "Address, token and CA certificate for cluster commands");
        page.row("`STEEL_API_KEY`", "The API key of `steel serve`");
        page.row(
                "`STEEL_CUDA_DIR`",
                "The folder of `steel gpu install` (default: `steelworks/cuda` in `XDG_DATA_HOME` or `~/.local/share`)");
        page.row(
                "`STEEL_CPU_LIBTORCH`",
                "`installed` gives CPU runs [the PyTorch of GPU runs](gpu.md#installation) too");
        page.row(
                "`STEEL_GPU_PINNING`, `STEEL_GPU_BINDING`",
                "[Pinned memory, and the CPUs of GPU workers](gpu.md#idle-gpus)");
        page.row("`STEEL_GPU_NF4_KERNEL`", "`off` turns off [the fused kernel for NF4](gpu.md#the-kernel-for-nf4)");
        page.row("`STEEL_JAVA_HOME`, `STEEL_JVM_FLAGS`", "The Java installation, and additional JVM flags");
        page.row("`HF_HOME`, `HF_TOKEN` and others", "[Model downloads](hub.md#settings)");
        for (String module : List.of("cluster-core", "ops/node", "ops/run")) {
            ConfigObject steel = ConfigFactory.parseFile(
                            new File("../" + module + "/src/main/resources/reference.conf"))
                    .getObject("steel")
                    .withoutKey(INTERNAL_SECTION);
            for (Map.Entry<String, ConfigValue> section : inFileOrder(steel)) {
                page.heading(2, "steel." + section.getKey());
                page.table("Setting", "Default", "Meaning");
                addRows("steel." + section.getKey(), section.getValue());
            }
        }
        page.assertMatchesFile("settings.md");
    }

    /** In reference.conf, a key without a comment shares the comment of the key before it. */
    private void addRows(String path, ConfigValue value) {
        String comment = value.origin().comments().stream().map(String::strip).collect(Collectors.joining(" "));
        if (value instanceof ConfigObject group) {
            if (!comment.isEmpty()) {
                page.row(code(path + ".*"), "", escape(comment));
            }
            inFileOrder(group).forEach(entry -> addRows(path + "." + entry.getKey(), entry.getValue()));
        } else {
            page.row(
                    code(path),
                    code(value.render(ConfigRenderOptions.concise())),
                    comment.isEmpty() ? "See above." : escape(comment));
        }
    }

    private static List<Map.Entry<String, ConfigValue>> inFileOrder(ConfigObject group) {
        return group.entrySet().stream()
                .sorted(Comparator.comparingInt((Map.Entry<String, ConfigValue> entry) ->
                                entry.getValue().origin().lineNumber())
                        .thenComparing(Map.Entry::getKey))
                .toList();
    }
}
