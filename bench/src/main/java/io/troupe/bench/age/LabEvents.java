package io.troupe.bench.age;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/** Carries out the events of a schedule, with the commands that the manual gives for each. */
final class LabEvents {
  /** Longer than the cluster takes to evict an unreachable node. */
  private static final Duration OUTAGE = Duration.ofSeconds(20);

  private static final int MAX_DELAY_MILLIS = 2_000;

  private final Lab lab;
  private final LabRun run;
  private final AgeSchedule schedule;
  private Optional<Lab.Node> lostMachine = Optional.empty();

  LabEvents(Lab lab, LabRun run, AgeSchedule schedule) {
    this.schedule = schedule;
    this.lab = lab;
    this.run = run;
  }

  /** Returns when the cluster has recovered, except from a lost machine, which needs a new one. */
  void carryOut(AgeSchedule.Event event, Random random) throws IOException, InterruptedException {
    List<Lab.Node> shuffled = new ArrayList<>(lab.nodes());
    Collections.shuffle(shuffled, random);
    Thread.sleep(random.nextInt(MAX_DELAY_MILLIS));
    switch (event) {
      case NONE -> {}
      case ADD_DISK -> addDisk();
      case LOSE_DISK -> loseDisk();
      case LOSE_MACHINE -> loseMachine(shuffled.getFirst());
      case ADD_MACHINE -> replaceMachine(lostMachine.orElseThrow());
      case BREAK_LINK -> breakLink(shuffled.get(0), shuffled.get(1));
      case CUT_POWER -> cutPower(shuffled);
    }
  }

  private Lab.Node oldestPlainOsd() {
    return lab.nodes().stream().filter(node -> !node.isDirMember()).findFirst().orElseThrow();
  }

  private void addDisk() throws IOException, InterruptedException {
    Lab.Node old = oldestPlainOsd();
    lab.add(old.host(), false, schedule.successorMebibytes(old.mebibytes()));
    lab.awaitRedundancy();
  }

  /** The rebuild must start without a command. */
  private void loseDisk() throws IOException, InterruptedException {
    Lab.Node lost = oldestPlainOsd();
    lab.destroy(lost);
    Thread.sleep(OUTAGE);
    lab.awaitRedundancy();
    lab.cluster().run("osd", "remove", lost.address());
  }

  private void loseMachine(Lab.Node lost) throws IOException, InterruptedException {
    lab.destroy(lost);
    lostMachine = Optional.of(lost);
    Thread.sleep(OUTAGE);
  }

  private void replaceMachine(Lab.Node lost) throws IOException, InterruptedException {
    Lab.Node added =
        lab.add(
            lab.newMachine(), lost.isDirMember(), schedule.successorMebibytes(lost.mebibytes()));
    run.waitsFor("troupe node replace");
    lab.cluster().run("node", "replace", lost.address(), added.address());
    lostMachine = Optional.empty();
    lab.awaitRedundancy();
    lab.awaitMetadataReplicas();
  }

  private void breakLink(Lab.Node one, Lab.Node other) throws IOException, InterruptedException {
    one.host().isolate();
    other.host().isolate();
    run.note("no link between " + one.describe() + " and " + other.describe());
    Thread.sleep(OUTAGE);
    one.host().heal();
    other.host().heal();
    lab.awaitRedundancy();
  }

  private void cutPower(List<Lab.Node> order) throws IOException, InterruptedException {
    lab.cutPower();
    run.note("power returns, last to " + order.getLast().describe());
    lab.powerOn(order.subList(0, order.size() - 1));
    lab.powerOn(List.of(order.getLast()));
    lab.awaitRedundancy();
  }
}
