package io.troupe.bench.age;

import io.troupe.bench.cluster.BenchCluster;
import io.troupe.bench.report.BenchTempDirectory;
import io.troupe.bench.report.DataMismatchException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;

/** Runs the steps of a schedule on a lab, and the final checks. */
final class ClusterLife {
  private static final double FULL = 0.85;
  private static final double FIRST_SNAPSHOT_FILL = 0.2;
  private static final double DELETED_SHARE = 0.7;

  private static final double RESTORED_SHARE = 0.4;
  private static final Duration SPACE_REPORT_TIME = Duration.ofSeconds(5);
  private static final Duration PAUSE = Duration.ofMillis(500);
  private static final Duration CODING_TIME = Duration.ofSeconds(10);
  private static final String LARGE_FILE = FileWorkload.UNREPLICATED + "/large";

  private final Lab lab;
  private final LabRun run;
  private final LabEvents events;
  private final VolumeHistory history;
  private final BenchCluster.TemporaryMount mount;
  private final FileWorkload workload;
  private final List<Map<String, Object>> finishedSteps = new ArrayList<>();

  ClusterLife(Lab lab, LabRun run, AgeSchedule schedule, long seed)
      throws IOException, InterruptedException {
    this.lab = lab;
    this.run = run;
    events = new LabEvents(lab, run, schedule);
    history = new VolumeHistory(lab);
    mount = lab.mount(Lab.VOLUME);
    workload = new FileWorkload(mount.path(), seed);
  }

  void fillFirstTime() throws IOException, InterruptedException {
    run.begin("first fill, with a snapshot and a backup");
    lab.cluster()
        .run(
            "replicas",
            "set",
            mount.path().resolve(FileWorkload.CODED).toString(),
            "--code",
            "2+1");
    lab.cluster()
        .run("replicas", "set", mount.path().resolve(FileWorkload.UNREPLICATED).toString(), "1");
    fill(FIRST_SNAPSHOT_FILL);
    history.add(workload.snapshot(), mount.path());
    fillForNextLoss();
    reportStep("first fill");
  }

  void carryOut(int round, AgeSchedule.Step step)
      throws IOException, InterruptedException, ExecutionException {
    run.begin("round " + round + ": " + step.describe());
    Future<?> event =
        run.fork(
            () -> {
              events.carryOut(step.event(), new Random(step.seed()));
              return step;
            });
    switch (step.work()) {
      case FILL -> fill(FULL);
      case CHURN -> workload.churn();
      case DELETE -> {
        workload.deleteShare(DELETED_SHARE);
        emptyTrashAfter(event);
      }
      case SNAPSHOT_AND_BACKUP -> history.add(workload.snapshot(), mount.path());
      case LARGE_FILE -> writeLargeFile(event);
    }
    while (!event.isDone()) {
      workload.churn();
      Thread.sleep(PAUSE);
    }
    event.get();
    lab.requireAlive();
    if (step.work() == AgeSchedule.Work.FILL
        || step.event() == AgeSchedule.Event.LOSE_DISK
        || step.event() == AgeSchedule.Event.ADD_MACHINE) {

      fillForNextLoss();
    }
    reportStep(step.describe());
  }

  /** The second fill takes the space that coding has freed meanwhile. */
  private void fillForNextLoss() throws IOException, InterruptedException {
    fill(FULL);
    Thread.sleep(CODING_TIME);
    fill(FULL);
    lab.awaitRedundancy();
  }

  private void fill(double level) throws IOException, InterruptedException {
    while (lab.space().fill() < level) {
      int refusedBefore = workload.refusedWrites();
      workload.grow();
      if (workload.refusedWrites() > refusedBefore) {
        run.waitsFor("ENOSPC at %.0f %% full".formatted(100 * lab.space().fill()));
        Thread.sleep(PAUSE);
      }
    }
  }

  /** The file fits on no disk. It has one copy, so it is deleted before the next loss. */
  private void writeLargeFile(Future<?> event)
      throws IOException, InterruptedException, ExecutionException {
    Lab.Space space = lab.space();
    long bytes = space.largestFreeBytes() * 11 / 10;
    run.note(
        "%d MiB in one file; no disk has over %d MiB free"
            .formatted(bytes >> 20, space.largestFreeBytes() >> 20));
    DataMismatchException.throwUnless(
        workload.write(LARGE_FILE, 0, bytes),
        "ENOSPC for a file of %d MiB, with %d MiB free"
            .formatted(bytes >> 20, space.freeBytes() >> 20));
    event.get();
    workload.verify(LARGE_FILE);
    workload.delete(LARGE_FILE);
    emptyTrashAfter(event);
  }

  /** At other times the trash grows, until a nearly full disk has it purged early. */
  private void emptyTrashAfter(Future<?> event)
      throws IOException, InterruptedException, ExecutionException {
    event.get();
    run.note(lab.cluster().run("trash", "empty", Lab.VOLUME + ":/").strip());
  }

  /** Makes room first, because a nearly full disk would have the trash purged. */
  private void undoRemoval(Path root) throws IOException, InterruptedException {
    run.begin("remove files, restore them from the trash, and compare them with the model");
    TreeModel kept = workload.model().sample(RESTORED_SHARE);
    for (String name : workload.model().files().keySet()) {
      if (!kept.files().containsKey(name)) {
        Files.delete(root.resolve(name));
      }
    }
    lab.cluster().run("trash", "empty", Lab.VOLUME + ":/");
    while (Collections.max(lab.space().percentages()) > 100 * FULL) {
      run.waitsFor("the disks are " + lab.space().percentages() + " % full");
      Thread.sleep(PAUSE);
    }
    Thread.sleep(SPACE_REPORT_TIME);
    removeAll(root);
    run.note(lab.cluster().run("trash", "restore", Lab.VOLUME + ":/", "--since", "1h").strip());
    kept.verify(root);
  }

  private static void removeAll(Path root) throws IOException {
    for (String directory : FileWorkload.DIRECTORIES) {
      BenchTempDirectory.delete(root.resolve(directory));
    }
  }

  void verifyAndEmpty() throws IOException, InterruptedException {
    run.begin("check the redundancy");
    mount.close();
    lab.awaitMetadataReplicas();
    long codedBytes = lab.awaitRedundancy().json().getLong("coding.codedBytes");
    DataMismatchException.throwUnless(codedBytes > 0, "no data is coded");
    run.report("codedBytes", codedBytes);
    run.note(lab.cluster().scrubUntilConsistent(Lab.VOLUME));
    run.begin("compare the files and snapshots with the model, in a new mount");
    try (BenchCluster.TemporaryMount fresh = lab.mount(Lab.VOLUME)) {
      workload.model().verify(fresh.path());
      history.verifyAndRemoveSnapshots(fresh.path());
      undoRemoval(fresh.path());
      run.begin("delete everything");
      removeAll(fresh.path());
      lab.cluster().run("chvol", Lab.VOLUME, "--trash", "off");
    }
    run.begin("compare " + history.backupCount() + " backups with the model");
    history.verifyBackups();
    awaitEmpty();
    run.begin("restore the newest backup, compare it, and remove its volume");
    history.verifyRestore();
    awaitEmpty();
  }

  private void awaitEmpty() throws IOException, InterruptedException {
    run.begin("check that the space is free");
    long allowed = lab.awaitRedundancy().maxBytesWhenEmpty();
    while (lab.space().usedBytes() > allowed) {
      lab.requireAlive();
      run.waitsFor(
          (lab.space().usedBytes() >> 20)
              + " MiB are still used, of "
              + (allowed >> 20)
              + " allowed");
      Thread.sleep(PAUSE.multipliedBy(4));
    }
    run.note((lab.space().usedBytes() >> 10) + " KiB are used");
    run.report("usedBytesWhenEmpty", lab.space().usedBytes());
  }

  private void reportStep(String name) {
    Lab.Space space = lab.space();
    TreeModel model = workload.model();
    run.note(
        "%.0f %% full, disks %s; %d MiB in %d files; ENOSPC %d times so far"
            .formatted(
                100 * space.fill(),
                space.percentages(),
                model.bytes() >> 20,
                model.files().size(),
                workload.refusedWrites()));
    finishedSteps.add(
        Map.of("step", name, "endSeconds", run.elapsed().toSeconds(), "fill", space.fill()));
    run.report("steps", List.copyOf(finishedSteps));
    run.report("writtenBytes", workload.writtenBytes());
    run.report("refusedWrites", workload.refusedWrites());
  }
}
