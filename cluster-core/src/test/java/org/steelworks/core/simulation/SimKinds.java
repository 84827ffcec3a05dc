package org.steelworks.core.simulation;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.job.JobView;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.RunNotice;

/** The kinds of device in a cluster, and what each job needs of them. */
public final class SimKinds {
    private static final List<String> CPU = List.of("cpu.model");
    private static final List<String> GPU = List.of("cuda.device");
    /** A GPU run of an earlier release also depends on its host. */
    private static final List<String> BOTH = List.of("cpu.model", "cuda.device");

    /** @param keys the items of its fingerprint that name hardware */
    private record Wish(List<String> keys, String model, boolean moves) {}

    private final SimWorld world;
    private final Map<SimSlot, Map<String, String>> hardware = new HashMap<>();
    private final Map<SimJob, Wish> wishes = new HashMap<>();
    /** The kind in each coordinator's fingerprint, which may be newer than the folder's. */
    private final Map<SimJob, DeviceKind> reported = new HashMap<>();

    private Wish usual = new Wish(CPU, "", false);
    private boolean mixed;
    private SplittableRandom random;

    SimKinds(SimWorld world) {
        this.world = world;
    }

    public boolean areMixed() {
        return mixed;
    }

    /** Gives every slot its own GPU of one model, and lets every job train on GPUs. */
    void useGpus() {
        usual = new Wish(GPU, "", false);
        for (SimSlot slot : world.slots) {
            hardware.put(slot, Map.of("cpu.model", "x", "cuda.device", "A100"));
            slot.restartWith(world.cards.newGpu());
        }
    }

    /** Gives each host one of two CPUs, and most slots one of two GPUs. One model may be away for longer than a run waits. */
    void mix(int spanMs) {
        mixed = true;
        random = new SplittableRandom(~world.seed);
        Map<String, String> cpus = new HashMap<>();
        for (SimSlot slot : world.slots) {
            Map<String, String> items = new HashMap<>();
            items.put("cpu.model", cpus.computeIfAbsent(slot.id.node(), host -> random.nextBoolean() ? "x" : "y"));
            if (random.nextInt(5) > 0) {
                items.put("cuda.device", random.nextBoolean() ? "A10" : "A100");
                slot.restartWith(world.cards.newGpu());
            }
            hardware.put(slot, items);
        }
        if (random.nextBoolean()) {
            String key = BOTH.get(random.nextInt(2));
            String model = hardware.get(world.slots.get(0)).get(key);
            List<SimSlot> away = world.slots.stream()
                    .filter(slot -> Objects.equals(hardware.get(slot).get(key), model))
                    .toList();
            long awayNs = random.nextInt(150_000) * SimWorld.MS;
            world.schedule(random.nextInt(spanMs) * SimWorld.MS, () -> {
                world.note(() -> "the slots with " + key + " " + model + " are drained");
                away.forEach(slot -> slot.setDrained(true));
                world.schedule(awayNs, () -> away.forEach(slot -> slot.setDrained(false)));
            });
        }
    }

    /** Makes the job fit the kind of some slot. Its folder may have a fingerprint that the scheduler does not know. */
    void onNewJob(SimJob job) {
        if (!areMixed()) {
            return;
        }
        SimSlot slot = world.slots.get(random.nextInt(world.slots.size()));
        List<String> keys = hardware.get(slot).containsKey("cuda.device")
                ? List.of(CPU, GPU, GPU, BOTH).get(random.nextInt(4))
                : CPU;
        String model =
                keys.equals(GPU) && random.nextInt(3) == 0 ? hardware.get(slot).get("cuda.device") : "";
        wishes.put(job, new Wish(keys, model, random.nextInt(3) == 0));
        job.minWorkers = (int) Math.min(
                job.minWorkers,
                world.slots.stream()
                        .filter(other -> itemsOn(job, other).equals(itemsOn(job, slot)))
                        .count());
        if (keys.equals(BOTH) || random.nextInt(4) == 0) {
            job.chapter = Chapter.first(fingerprint(job, slot, 0));
        }
    }

    void onFork(SimJob parent, SimJob fork) {
        wishes.put(fork, wish(parent));
    }

    private Wish wish(SimJob job) {
        return wishes.getOrDefault(job, usual);
    }

    public boolean mayMove(SimJob job) {
        return wish(job).moves();
    }

    String trainKeys(SimJob job) {
        return wish(job).keys().equals(CPU) ? "" : ", device: cuda";
    }

    String clusterKeys(SimJob job) {
        return (wish(job).model().isEmpty()
                        ? ""
                        : ", device_model: " + wish(job).model())
                + (wish(job).moves() ? ", other_machines: chapter" : "");
    }

    DeviceKind of(SimSlot slot) {
        return DeviceKind.of(hardware.getOrDefault(slot, Map.of()));
    }

    private Map<String, String> itemsOn(SimJob job, SimSlot slot) {
        Map<String, String> items = new HashMap<>(hardware.getOrDefault(slot, Map.of()));
        items.keySet().retainAll(wish(job).keys());
        return items;
    }

    private Fingerprint fingerprint(SimJob job, SimSlot slot, int hardwareVersion) {
        Map<String, String> items = itemsOn(job, slot);
        items.put("cpu", "model " + hardwareVersion);
        return new Fingerprint(items);
    }

    public boolean hasDevice(SimJob job, SimSlot slot) {
        if (!areMixed()) {
            return true;
        }
        Map<String, String> items = itemsOn(job, slot);
        return items.size() == wish(job).keys().size()
                && (wish(job).model().isEmpty() || items.containsValue(wish(job).model()));
    }

    /** Returns the fingerprint of a worker that opens a run. */
    Fingerprint onOpened(SimJob job, SimSlot slot, int hardwareVersion) {
        world.observe(each -> each.onOpened(job, slot));
        if (areMixed()) {
            world.countIf(
                    world.slots.stream()
                            .anyMatch(other -> other.worker() != null
                                    && !other.worker().job.equals(job)
                                    && !itemsOn(job, other).equals(itemsOn(job, slot))),
                    Situation.TWO_KINDS_IN_USE);
        }
        return fingerprint(job, slot, hardwareVersion);
    }

    void onEvent(SimJob job, RunNotice notice) {
        world.countIf(isRefusalForKind(job, notice), Situation.MOVE_TO_ANOTHER_KIND);
    }

    public boolean isRefusalForKind(SimJob job, RunNotice notice) {
        return notice.type() == RunNotice.Type.EXPELLED
                && notice.cause().is(ReasonCode.REFUSED)
                && areMixed()
                && (!isOwn(job, world.slots.get(WorkerId.parse(notice.worker()).slot()))
                        || BOTH.stream().anyMatch(notice.reason()::contains));
    }

    void onUpdate(SimJob job, RunUpdate update) {
        if (update instanceof RunUpdate.KindFound found) {
            reported.put(job, found.kind());
        } else if (update instanceof RunUpdate.Stopped && world.user.view(job) != null) {
            world.countIf(world.user.view(job).cause().is(ReasonCode.PAUSED_FOR_KIND), Situation.RETURN_FOR_ITS_KIND);
        }
    }

    private boolean isOwn(SimJob job, SimSlot slot) {
        return !reported.containsKey(job)
                || reported.get(job)
                        .items()
                        .entrySet()
                        .containsAll(itemsOn(job, slot).entrySet());
    }

    void onView(JobView view) {
        world.countIf(view.reason().contains("on which it began"), Situation.WAIT_FOR_A_KIND);
    }

    /** Returns the most slots with a condition that the job could use together. */
    public long mostUsable(SimJob job, Predicate<SimSlot> condition) {
        return world.slots.stream()
                .filter(slot -> condition.test(slot) && (!areMixed() || (hasDevice(job, slot) && isOwn(job, slot))))
                .collect(Collectors.groupingBy(slot -> itemsOn(job, slot), Collectors.counting()))
                .values()
                .stream()
                .max(Long::compare)
                .orElse(0L);
    }
}
