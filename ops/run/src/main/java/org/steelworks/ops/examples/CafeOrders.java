package org.steelworks.ops.examples;

import static org.steelworks.core.json.Mappers.JSON;

import java.io.BufferedWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * Generates free-text café orders with their JSON form for SFT, and orders in which the customer changes their mind for
 * GRPO. No order occurs twice. The output depends only on the seed.
 */
public final class CafeOrders {
    private static final int ORDERS = 4000;
    private static final int CORRECTIONS = 1000;
    private static final int TEST_CORRECTIONS = 100;

    private static final List<String> NAMES =
            words("Ana Ben Carla Dmitri Elif Farid Grace Hiro Ines Jamal Kate Liam Mei"
                    + " Noor Omar Priya Quinn Rosa Sven Tariq Uma Victor Wendy Xavier Yara Zoe Amara Bruno Chloe Diego Emma Felix"
                    + " Hana Ivan Jonas Kofi Lena Marco Nina Oscar Paula Ravi Sofia Tom Vera Will Yusuf Ada");
    private static final List<String> ITEMS = List.of(
            "latte",
            "cappuccino",
            "espresso",
            "americano",
            "mocha",
            "flat white",
            "green tea",
            "black tea",
            "chai",
            "hot chocolate",
            "lemonade",
            "orange juice",
            "iced coffee",
            "smoothie",
            "milkshake",
            "cold brew");
    private static final List<String> SIZES = words("small medium large");
    private static final List<List<String>> SIZE_WORDS =
            List.of(words("small small little"), words("medium medium regular"), words("large large big"));
    private static final List<String> NUMBERS = words("one two three four five six seven eight nine");
    private static final List<String> TO_GO = List.of("to go", "to take away", "for the road", "as takeout");
    private static final List<String> STAYING = List.of("for here", "to drink here", "to stay", "at our table");

    /** Format arguments: the drinks, where they are consumed, and the customer's name. */
    private static final List<String> SENTENCES = List.of(
            "Hi, this is %3$s. Could I get %1$s %2$s?",
            "%1$s %2$s, please. The name is %3$s.",
            "%3$s here, I'd like %1$s %2$s.",
            "Can you make %1$s for %3$s? That's %2$s.",
            "Order for %3$s: %1$s, %2$s.",
            "Good morning! We'll have %1$s %2$s. Put it under %3$s.",
            "I need %1$s, %2$s. I'm %3$s.",
            "%2$s please, %1$s. Thanks, %3$s",
            "My colleague %3$s wants %1$s %2$s.",
            "hey it's %3$s, %1$s %2$s thx");

    private static final List<String> CHANGES =
            List.of("Sorry, make that %s.", "Actually, %s instead.", "No wait, %s.", "Oh, change that to %s, please.");

    private final Set<Order> used = new HashSet<>();
    private final CounterRandom random;

    private record Order(String name, String item, int size, int count, boolean toGo) {
        String json() {
            return String.format(
                    Locale.ROOT,
                    "{\"name\": \"%s\", \"item\": \"%s\", \"size\": \"%s\", \"count\": %d, \"to_go\": %b}",
                    name,
                    item,
                    SIZES.get(size),
                    count,
                    toGo);
        }
    }

    private CafeOrders(long seed) {
        this.random = new CounterRandom(seed, "orders");
    }

    /** Writes {@code orders.csv}, {@code corrections.jsonl} and {@code corrections-test.jsonl} into an existing folder. */
    public static void write(Path folder, long seed) throws IOException {
        CafeOrders orders = new CafeOrders(seed);
        try (BufferedWriter out = Files.newBufferedWriter(folder.resolve("orders.csv"))) {
            out.write("order,json\n");
            for (int i = 0; i < ORDERS; i++) {
                Order order = orders.next();
                out.write(csvCell(orders.text(order)) + "," + csvCell(order.json()) + "\n");
            }
        }
        orders.writeCorrections(folder.resolve("corrections.jsonl"), CORRECTIONS);
        orders.writeCorrections(folder.resolve("corrections-test.jsonl"), TEST_CORRECTIONS);
    }

    private void writeCorrections(Path file, int count) throws IOException {
        try (BufferedWriter out = Files.newBufferedWriter(file)) {
            for (int i = 0; i < count; i++) {
                Order order = next();
                out.write(JSON.createObjectNode()
                                .put("prompt", textWithCorrection(order))
                                .put("answer", order.json()) + "\n");
            }
        }
    }

    private Order next() {
        Order order;
        do {
            order = new Order(
                    random.pick(NAMES),
                    random.pick(ITEMS),
                    random.nextInt(SIZES.size()),
                    1 + random.nextInt(NUMBERS.size()),
                    random.chance(50));
        } while (!used.add(order));
        return order;
    }

    private String text(Order order) {
        String drinks = count(order) + " " + size(order) + " " + item(order);
        String text = String.format(Locale.ROOT, random.pick(SENTENCES), drinks, takeawayPhrase(order), order.name());
        return text.startsWith("hey") ? text : Character.toUpperCase(text.charAt(0)) + text.substring(1);
    }

    /** Generates the order's text with one wrong detail, followed by a sentence that corrects it. */
    private String textWithCorrection(Order intended) {
        int detail = random.nextInt(4);
        Order wrong = new Order(
                intended.name(),
                detail == 0 ? ITEMS.get(otherIndex(ITEMS.indexOf(intended.item()), ITEMS.size())) : intended.item(),
                detail == 1 ? otherIndex(intended.size(), SIZES.size()) : intended.size(),
                detail == 2 ? 1 + otherIndex(intended.count() - 1, NUMBERS.size()) : intended.count(),
                (detail == 3) != intended.toGo());
        String change = List.of(item(intended), size(intended), count(intended), takeawayPhrase(intended))
                .get(detail);
        return text(wrong) + " " + String.format(Locale.ROOT, random.pick(CHANGES), change);
    }

    private int otherIndex(int index, int choices) {
        return (index + 1 + random.nextInt(choices - 1)) % choices;
    }

    private String count(Order order) {
        return random.chance(30) ? Integer.toString(order.count()) : NUMBERS.get(order.count() - 1);
    }

    private String size(Order order) {
        return random.pick(SIZE_WORDS.get(order.size()));
    }

    private static String item(Order order) {
        return order.item() + (order.count() == 1 ? "" : "s");
    }

    private String takeawayPhrase(Order order) {
        return random.pick(order.toGo() ? TO_GO : STAYING);
    }

    private static String csvCell(String text) {
        return '"' + text.replace("\"", "\"\"") + '"';
    }

    private static List<String> words(String text) {
        return List.of(text.split(" ", -1));
    }
}
