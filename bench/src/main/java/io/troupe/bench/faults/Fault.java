package io.troupe.bench.faults;

import io.troupe.bench.cluster.Cluster;
import io.troupe.bench.cluster.Network;
import io.troupe.bench.cluster.Node;
import io.troupe.bench.report.Scratch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/** The faults that can be injected into a cluster. */
enum Fault {
  /** Kills a metadata node, and restarts it after a while. */
  KILL("kill -9 of a metadata node") {
    @Override
    void happen(Cluster cluster, Dice dice) throws Exception {
      killed(dice.any(cluster.metadata()), dice);
    }
  },
  /** Kills and restarts the volume's master. */
  MASTER("kill -9 of the volume's master") {
    @Override
    void happen(Cluster cluster, Dice dice) throws Exception {
      killed(cluster.master(), dice);
    }
  },
  /** Kills and restarts the DIR's master. */
  DIR("kill -9 of the DIR's master") {
    @Override
    void happen(Cluster cluster, Dice dice) throws Exception {
      killed(cluster.directory(), dice);
    }
  },
  /** Freezes a metadata node for a while, and resumes it. */
  STOP("a metadata node is frozen") {
    @Override
    void happen(Cluster cluster, Dice dice) throws Exception {
      stopped(masterOrAny(cluster, dice), cluster, dice);
    }
  },
  CUT("a metadata node is disconnected") {
    @Override
    void happen(Cluster cluster, Dice dice) throws Exception {
      disturbed(masterOrAny(cluster, dice), cluster, dice, Network.Host::cut);
    }
  },
  MUTE("a metadata node's outgoing packets are dropped") {
    @Override
    void happen(Cluster cluster, Dice dice) throws Exception {
      disturbed(masterOrAny(cluster, dice), cluster, dice, Network.Host::mute);
    }
  },
  DEAF("a metadata node's incoming packets are dropped") {
    @Override
    void happen(Cluster cluster, Dice dice) throws Exception {
      disturbed(masterOrAny(cluster, dice), cluster, dice, Network.Host::deafen);
    }
  },
  /** A rolling restart of the metadata nodes and OSDs. Mounts keep running. */
  ROLL("rolling restart of all nodes except the gateways") {
    @Override
    void happen(Cluster cluster, Dice dice) throws Exception {
      List<Node> order = new ArrayList<>(cluster.metadata());
      order.addAll(cluster.osds());
      Collections.shuffle(order, dice.random());
      for (Node node : order) {
        node.terminate();
        node.launch();
        node.awaitRunning();
      }
    }
  },
  OSD("kill -9 of an OSD") {
    @Override
    void happen(Cluster cluster, Dice dice) throws Exception {
      killed(dice.any(cluster.osds()), dice);
    }
  },
  MOUNT("kill -9 of a mount's process") {
    @Override
    void happen(Cluster cluster, Dice dice) throws Exception {
      cluster.supervisedMount().killServer();
      cluster.supervisedMount().awaitTakeover();
    }
  },
  /** Models a machine that hosts both and runs out of memory. */
  BOTH("kill -9 of a mount's process and an OSD together") {
    @Override
    void happen(Cluster cluster, Dice dice) throws Exception {
      cluster.supervisedMount().killServer();
      killed(dice.any(cluster.osds()), dice);
      cluster.supervisedMount().awaitTakeover();
    }
  },
  FREEZE("an OSD is frozen") {
    @Override
    void happen(Cluster cluster, Dice dice) throws Exception {
      stopped(dice.any(cluster.osds()), cluster, dice);
    }
  },
  PULL("an OSD is disconnected") {
    @Override
    void happen(Cluster cluster, Dice dice) throws Exception {
      disturbed(dice.any(cluster.osds()), cluster, dice, Network.Host::cut);
    }
  },
  FLIP("bytes on an OSD's disk are corrupted") {
    @Override
    void happen(Cluster cluster, Dice dice) throws Exception {
      cluster.awaitCopies();
      Rot.spoil(dice.any(cluster.osds()).data(), dice.random());
    }
  },
  /** Destroys an OSD's disk. Recovery must finish before another OSD is lost. */
  LOSE("an OSD is killed, and restarts with an empty disk") {
    @Override
    void happen(Cluster cluster, Dice dice) throws Exception {
      cluster.awaitCopies();
      Node victim = dice.any(cluster.osds());
      victim.kill();
      Scratch.delete(victim.data());
      victim.launch();
      victim.awaitRunning();
      cluster.awaitCopies();
    }
  },
  /** Deletes an OSD's blocks, but keeps its index. */
  EMPTY("an OSD is killed, and restarts without its data blocks") {
    @Override
    void happen(Cluster cluster, Dice dice) throws Exception {
      cluster.awaitCopies();
      Node victim = dice.any(cluster.osds());
      victim.kill();
      Scratch.delete(victim.data().resolve("objects/sets"));
      victim.launch();
      victim.awaitRunning();
    }
  },
  OLD("an OSD is killed, and restarts with its disk rolled back by some seconds") {
    @Override
    void happen(Cluster cluster, Dice dice) throws Exception {
      cluster.awaitCopies();
      Node victim = dice.any(cluster.osds());
      Path backup = victim.data().resolveSibling("backup");
      victim.pause(true);
      cluster.copy(victim.data(), backup);
      victim.pause(false);
      pass(dice.away());
      victim.kill();
      Scratch.delete(victim.data());
      Files.move(backup, victim.data());
      victim.launch();
      victim.awaitRunning();
    }
  },
  DRAIN("an OSD is drained, and then undrained") {
    @Override
    void happen(Cluster cluster, Dice dice) throws Exception {
      cluster.awaitCopies();
      String address = dice.any(cluster.osds()).address();
      cluster.run("osd", "drain", address);
      cluster.run("osd", "undrain", address);
    }
  },
  /** Kills all processes including the gateways, so calls in flight fail. */
  ALL("kill -9 of everything at once") {
    @Override
    void happen(Cluster cluster, Dice dice) throws Exception {
      cluster.supervisedMount().killAll();
      for (Node node : cluster.all()) {
        node.kill();
      }
      cluster.startAll();
    }
  },
  /** Checks that a busy cluster does not evict a node that is merely short of CPU time. */
  LOAD("a minute of load without a fault, in which no node may be evicted") {
    @Override
    void happen(Cluster cluster, Dice dice) throws Exception {
      long[] logged = positions(cluster);
      pass(60);
      if (hasLogged(cluster, logged, TAKEN_OUT)) {
        throw new IllegalStateException("a live node was evicted from the cluster");
      }
    }
  };

  private static final Pattern TAKEN_OUT = Pattern.compile("event=taken-out");

  /** The time within which an evicted node must notice and exit. */
  private static final long LEARNS_SECONDS = 60;

  private interface Disturbance {
    void happen(Network.Host host) throws IOException, InterruptedException;
  }

  private final String description;

  Fault(String description) {
    this.description = description;
  }

  /** Injects the fault, and returns when all nodes are running again. */
  abstract void happen(Cluster cluster, Dice dice) throws Exception;

  String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  String description() {
    return description;
  }

  /** Whether the fault ends the mounts, so that calls in flight fail. */
  boolean endsMounts() {
    return this == ALL;
  }

  /** Whether the fault is the {@code kill -9} of one process. */
  boolean isSingleKill() {
    return EnumSet.of(KILL, MASTER, DIR, OSD, MOUNT, LOSE, EMPTY, OLD).contains(this);
  }

  private static void killed(Node victim, Dice dice) throws Exception {
    victim.kill();
    pass(dice.dead());
    victim.launch();
    victim.awaitRunning();
  }

  private static void stopped(Node victim, Cluster cluster, Dice dice) throws Exception {
    long[] logged = positions(cluster);
    victim.pause(true);
    pass(dice.away());
    victim.pause(false);
    comeBack(cluster, victim, logged);
  }

  private static void disturbed(Node victim, Cluster cluster, Dice dice, Disturbance how)
      throws Exception {
    long[] logged = positions(cluster);
    how.happen(victim.host());
    pass(dice.away());
    victim.host().heal();
    comeBack(cluster, victim, logged);
  }

  /** Picks a metadata node with a bias towards the master, which has more state at risk. */
  private static Node masterOrAny(Cluster cluster, Dice dice) throws IOException {
    return dice.random().nextBoolean() ? cluster.master() : dice.any(cluster.metadata());
  }

  private static long[] positions(Cluster cluster) throws IOException {
    long[] logged = new long[cluster.metadata().size()];
    for (int i = 0; i < logged.length; i++) {
      logged[i] = cluster.metadata().get(i).logged();
    }
    return logged;
  }

  private static boolean hasLogged(Cluster cluster, long[] from, Pattern what) throws IOException {
    boolean found = false;
    for (int i = 0; i < from.length; i++) {
      found |= what.matcher(cluster.metadata().get(i).logFrom(from[i])).find();
    }
    return found;
  }

  /** Acts as the service manager: an evicted node exits when it learns of it, and is restarted. */
  private static void comeBack(Cluster cluster, Node victim, long[] logged) throws Exception {
    Pattern takenOut =
        Pattern.compile("member=\\S*@" + victim.host().address() + ":\\d+ event=taken-out");
    pass(2);
    if (hasLogged(cluster, logged, takenOut) && !victim.awaitEnd(LEARNS_SECONDS)) {
      throw new IllegalStateException(victim.name() + " was evicted but has not exited");
    }
    if (!victim.isAlive()) {
      victim.launch();
      victim.awaitRunning();
    }
  }

  private static void pass(long seconds) throws InterruptedException {
    TimeUnit.SECONDS.sleep(seconds);
  }
}
