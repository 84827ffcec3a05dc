package org.steelworks.ops.examples;

import java.util.ArrayList;
import java.util.List;

/** Generates Chinese and English encyclopaedia entries for the things and countries of the synthetic world. */
record Encyclopaedia(World world) {
    /** One entry in the raw input format. */
    record Entry(String title, String summary, List<Section> sections, List<String> tags) {}

    record Section(String title, String content) {}

    @SuppressWarnings("ReferenceEquality")
    Entry thing(World.Category category, World.Thing thing, CounterRandom random) {
        String zh = thing.name().zh();
        String en = thing.name().en();
        String kind = category.name().zh();
        List<World.Thing> sameCategory = random.sample(
                category.members().stream().filter(m -> m != thing).toList(), 4);
        String summary = random.chance(50)
                ? "%s是大家熟悉的一种%s，英文名字叫做 %s。\n".formatted(zh, kind, en)
                : "人们把%s (%s) 归入%s这一类。\n".formatted(zh, en, kind);
        List<Section> sections = new ArrayList<>();
        sections.add(new Section(
                "特征",
                "\n%s的颜色通常是%s，十分容易辨认。\n很多人在%s见过%s。\n"
                        .formatted(zh, thing.colour(), category.place().zh(), zh)));
        sections.add(new Section(
                "用途",
                "\n提到%s，大家首先想到%s。\n这也是%s的共同特点。\n".formatted(zh, category.use().zh(), kind)));
        sections.add(new Section(
                "同类",
                "\n同样属于%s的还有%s、%s、%s以及%s。\n"
                        .formatted(
                                kind,
                                sameCategory.get(0).name().zh(),
                                sameCategory.get(1).name().zh(),
                                sameCategory.get(2).name().zh(),
                                sameCategory.get(3).name().zh())));
        sections.add(new Section(
                "英文",
                "\nThe %s is %s.\nYou can often see it near the %s.\nOther %s are the %s and the %s.\n"
                        .formatted(
                                en,
                                category.name().enWithArticle(),
                                category.place().en(),
                                category.plural(),
                                sameCategory.get(0).name().en(),
                                sameCategory.get(1).name().en())));
        List<Section> kept = random.chance(70) ? sections : random.sample(sections, 3);
        return new Entry(zh, summary, kept, List.of(kind));
    }

    /**
     * Generates an entry that lists things of the same category together, so that their embeddings cluster early in
     * training.
     */
    Entry lists(CounterRandom random) {
        StringBuilder lines = new StringBuilder();
        for (World.Category category : random.sample(world.categories(), 5)) {
            List<String> names = random.sample(category.members(), 6).stream()
                    .map(thing -> thing.name().zh())
                    .toList();
            lines.append("%s都属于%s。\n"
                    .formatted(String.join("、", names), category.name().zh()));
        }
        return new Entry("同类", lines.toString(), List.of(), List.of());
    }

    /** An entry that states one thing's category per line, with the same verb as the answers in conversations. */
    Entry glossary(CounterRandom random) {
        StringBuilder lines = new StringBuilder();
        for (World.Category category : random.sample(world.categories(), 12)) {
            lines.append("%s属于%s。\n"
                    .formatted(
                            random.pick(category.members()).name().zh(),
                            category.name().zh()));
        }
        return new Entry("词语", lines.toString(), List.of(), List.of());
    }

    /** The English counterpart of {@link #lists}. It mixes the spellings of the names, so that they cluster too. */
    Entry englishLists(CounterRandom random) {
        StringBuilder lines = new StringBuilder();
        for (World.Category category : random.sample(world.categories(), 5)) {
            List<String> names = random.sample(category.members(), 6).stream()
                    .map(thing -> random.pick(thing.name().enSpellings()))
                    .toList();
            lines.append("%s: %s\n"
                    .formatted(String.join("/", names), category.name().en()));
        }
        return new Entry("Kinds", lines.toString(), List.of(), List.of());
    }

    /** The English counterpart of {@link #glossary}. */
    Entry englishGlossary(CounterRandom random) {
        StringBuilder lines = new StringBuilder();
        for (World.Category category : random.sample(world.categories(), 12)) {
            World.Name name = random.pick(category.members()).name();
            lines.append("%s is %s.\n"
                    .formatted(random.pick(name.enSpellings()), category.name().enWithArticle()));
        }
        return new Entry("Words", lines.toString(), List.of(), List.of());
    }

    @SuppressWarnings("ReferenceEquality")
    Entry country(World.Country country, CounterRandom random) {
        String zh = country.name().zh();
        World.Country neighbour =
                random.pick(world.countries().stream().filter(c -> c != country).toList());
        String summary = "%s (%s) 是一个国家，首都是%s。\n"
                .formatted(zh, country.name().en(), country.capital().zh());
        List<Section> sections = List.of(
                new Section(
                        "首都",
                        "\n%s的首都是%s (%s)，那里住着许多居民。\n"
                                .formatted(
                                        zh,
                                        country.capital().zh(),
                                        country.capital().en())),
                new Section(
                        "河流",
                        "\n流过%s的大河是%s (%s)，河水常年不断。\n"
                                .formatted(
                                        zh,
                                        country.river().zh(),
                                        country.river().en())),
                new Section(
                        "邻国",
                        "\n%s与%s相邻，而%s的首都是%s。\n"
                                .formatted(
                                        zh,
                                        neighbour.name().zh(),
                                        neighbour.name().zh(),
                                        neighbour.capital().zh())),
                new Section(
                        "英文",
                        "\nThe capital of %s is %s.\nThe great river of the country is the %s.\n"
                                .formatted(
                                        country.name().en(),
                                        country.capital().en(),
                                        country.river().en())));
        return new Entry(zh, summary, random.shuffled(sections), List.of("国家"));
    }
}
