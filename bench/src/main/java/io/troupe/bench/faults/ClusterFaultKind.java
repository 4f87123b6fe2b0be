package io.troupe.bench.faults;

import io.troupe.actors.time.Deadline;
import io.troupe.bench.cluster.BenchCluster;
import io.troupe.bench.cluster.BenchNodeProcess;
import io.troupe.bench.cluster.StoredFiles;
import io.troupe.bench.cluster.VirtualNetwork;
import io.troupe.bench.report.BenchTempDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/** The faults that can be injected into a cluster. */
enum ClusterFaultKind {
  /** Kills a metadata node, and restarts it after a while. */
  KILL("kill -9 of a metadata node") {
    @Override
    void inject(BenchCluster cluster, FaultRandomizer faultRandomizer) throws Exception {
      killAndRestart(faultRandomizer.pick(cluster.metadata()), faultRandomizer);
    }
  },
  /** Kills and restarts the volume's master. */
  MASTER("kill -9 of the volume's master") {
    @Override
    void inject(BenchCluster cluster, FaultRandomizer faultRandomizer) throws Exception {
      killAndRestart(cluster.master(), faultRandomizer);
    }
  },
  /** Kills and restarts the DIR's master. */
  DIR("kill -9 of the DIR's master") {
    @Override
    void inject(BenchCluster cluster, FaultRandomizer faultRandomizer) throws Exception {
      killAndRestart(cluster.dirMaster(), faultRandomizer);
    }
  },
  /** Freezes a metadata node for a while, and resumes it. */
  STOP("a metadata node is frozen") {
    @Override
    void inject(BenchCluster cluster, FaultRandomizer faultRandomizer) throws Exception {
      freeze(masterOrAny(cluster, faultRandomizer), cluster, faultRandomizer);
    }
  },
  CUT("a metadata node is disconnected") {
    @Override
    void inject(BenchCluster cluster, FaultRandomizer faultRandomizer) throws Exception {
      disruptNetwork(
          masterOrAny(cluster, faultRandomizer),
          cluster,
          faultRandomizer,
          VirtualNetwork.Host::disconnect);
    }
  },
  MUTE("a metadata node's outgoing packets are dropped") {
    @Override
    void inject(BenchCluster cluster, FaultRandomizer faultRandomizer) throws Exception {
      disruptNetwork(
          masterOrAny(cluster, faultRandomizer),
          cluster,
          faultRandomizer,
          VirtualNetwork.Host::dropOutgoing);
    }
  },
  DEAF("a metadata node's incoming packets are dropped") {
    @Override
    void inject(BenchCluster cluster, FaultRandomizer faultRandomizer) throws Exception {
      disruptNetwork(
          masterOrAny(cluster, faultRandomizer),
          cluster,
          faultRandomizer,
          VirtualNetwork.Host::dropIncoming);
    }
  },
  /** A rolling restart of the metadata nodes and OSDs. Mounts keep running. */
  ROLL("rolling restart of all nodes except the gateways") {
    @Override
    void inject(BenchCluster cluster, FaultRandomizer faultRandomizer) throws Exception {
      List<BenchNodeProcess> order = new ArrayList<>(cluster.metadata());
      order.addAll(cluster.osds());
      Collections.shuffle(order, faultRandomizer.random());
      for (BenchNodeProcess node : order) {
        node.terminate();
        node.launch();
        node.awaitRunning();
      }
    }
  },
  OSD("kill -9 of an OSD") {
    @Override
    void inject(BenchCluster cluster, FaultRandomizer faultRandomizer) throws Exception {
      killAndRestart(faultRandomizer.pick(cluster.osds()), faultRandomizer);
    }
  },
  MOUNT("kill -9 of a mount's process") {
    @Override
    void inject(BenchCluster cluster, FaultRandomizer faultRandomizer) throws Exception {
      cluster.supervisedMount().killServer();
      cluster.supervisedMount().awaitTakeover();
    }
  },
  /** Models a machine that hosts both and runs out of memory. */
  BOTH("kill -9 of a mount's process and an OSD together") {
    @Override
    void inject(BenchCluster cluster, FaultRandomizer faultRandomizer) throws Exception {
      cluster.supervisedMount().killServer();
      killAndRestart(faultRandomizer.pick(cluster.osds()), faultRandomizer);
      cluster.supervisedMount().awaitTakeover();
    }
  },
  FREEZE("an OSD is frozen") {
    @Override
    void inject(BenchCluster cluster, FaultRandomizer faultRandomizer) throws Exception {
      freeze(faultRandomizer.pick(cluster.osds()), cluster, faultRandomizer);
    }
  },
  PULL("an OSD is disconnected") {
    @Override
    void inject(BenchCluster cluster, FaultRandomizer faultRandomizer) throws Exception {
      disruptNetwork(
          faultRandomizer.pick(cluster.osds()),
          cluster,
          faultRandomizer,
          VirtualNetwork.Host::disconnect);
    }
  },
  FLIP("bytes on an OSD's disk are corrupted") {
    @Override
    void inject(BenchCluster cluster, FaultRandomizer faultRandomizer) throws Exception {
      cluster.awaitFullReplication();
      BitRotInjector.corruptCopies(faultRandomizer.pick(cluster.osds()), faultRandomizer);
    }
  },

  /** Returns when the scrub or a read has found every flipped bit, and the shard is replaced. */
  ROT("bits are flipped in the data and parity shards of M OSDs") {
    @Override
    void inject(BenchCluster cluster, FaultRandomizer faultRandomizer) throws Exception {
      BitRotInjector.corruptShards(faultRandomizer.pickTolerated(cluster.osds()), faultRandomizer);
    }
  },

  /** The OSDs stay down for a whole outage, so that reads have to reconstruct data. */
  MANY("kill -9 of M OSDs together") {
    @Override
    void inject(BenchCluster cluster, FaultRandomizer faultRandomizer) throws Exception {
      cluster.awaitFullReplication();
      List<BenchNodeProcess> victims = faultRandomizer.pickTolerated(cluster.osds());
      for (BenchNodeProcess victim : victims) {
        victim.kill();
      }
      sleepSeconds(faultRandomizer.outageSeconds());
      for (BenchNodeProcess victim : victims) {
        victim.launch();
      }
      for (BenchNodeProcess victim : victims) {
        victim.awaitRunning();
      }
    }
  },
  /** Destroys an OSD's disk. Recovery must finish before another OSD is lost. */
  LOSE("an OSD is killed, and restarts with an empty disk") {
    @Override
    void inject(BenchCluster cluster, FaultRandomizer faultRandomizer) throws Exception {
      cluster.awaitFullReplication();
      BenchNodeProcess victim = faultRandomizer.pick(cluster.osds());
      victim.kill();
      BenchTempDirectory.delete(victim.data());
      victim.launch();
      victim.awaitRunning();
      cluster.awaitFullReplication();
    }
  },
  /** Deletes an OSD's copies and shards, but keeps its index. */
  EMPTY("an OSD is killed, and restarts without its data blocks") {
    @Override
    void inject(BenchCluster cluster, FaultRandomizer faultRandomizer) throws Exception {
      cluster.awaitFullReplication();
      BenchNodeProcess victim = faultRandomizer.pick(cluster.osds());
      victim.kill();
      BenchTempDirectory.delete(victim.data().resolve("objects/sets"));
      BenchTempDirectory.delete(StoredFiles.shardDirectory(victim));
      victim.launch();
      victim.awaitRunning();
    }
  },
  OLD("an OSD is killed, and restarts with its disk rolled back by some seconds") {
    @Override
    void inject(BenchCluster cluster, FaultRandomizer faultRandomizer) throws Exception {
      cluster.awaitFullReplication();
      BenchNodeProcess victim = faultRandomizer.pick(cluster.osds());
      Path backup = victim.data().resolveSibling("backup");
      victim.pause(true);
      cluster.copy(victim.data(), backup);
      victim.pause(false);
      sleepSeconds(faultRandomizer.outageSeconds());
      victim.kill();
      BenchTempDirectory.delete(victim.data());
      Files.move(backup, victim.data());
      victim.launch();
      victim.awaitRunning();
    }
  },
  DRAIN("an OSD is drained, and then undrained") {
    @Override
    void inject(BenchCluster cluster, FaultRandomizer faultRandomizer) throws Exception {
      cluster.awaitFullReplication();
      String address = faultRandomizer.pick(cluster.osds()).address();
      cluster.run("osd", "drain", address);
      cluster.run("osd", "undrain", address);
    }
  },
  /** Kills all processes including the gateways, so calls in flight fail. */
  ALL("kill -9 of everything at once") {
    @Override
    void inject(BenchCluster cluster, FaultRandomizer faultRandomizer) throws Exception {
      cluster.supervisedMount().killAll();
      for (BenchNodeProcess node : cluster.all()) {
        node.kill();
      }
      cluster.startAll();
    }
  },
  /** Checks that a busy cluster does not evict a node that is merely short of CPU time. */
  LOAD("a minute of load without a fault, in which no node may be evicted") {
    @Override
    void inject(BenchCluster cluster, FaultRandomizer faultRandomizer) throws Exception {
      long[] logged = logPositions(cluster);
      sleepSeconds(60);
      if (hasLogged(cluster, logged, EVICTED)) {
        throw new IllegalStateException("a live node was evicted from the cluster");
      }
    }
  };

  private static final Pattern EVICTED = Pattern.compile("event=taken-out");

  /** The time within which an evicted node must notice and join again. */
  private static final Duration REJOIN_LIMIT = Duration.ofMinutes(2);

  private interface NetworkFault {
    void inject(VirtualNetwork.Host host) throws IOException, InterruptedException;
  }

  private final String description;

  ClusterFaultKind(String description) {
    this.description = description;
  }

  /** Injects the fault, and returns when all nodes are running again. */
  abstract void inject(BenchCluster cluster, FaultRandomizer faultRandomizer) throws Exception;

  String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  String description() {
    return description;
  }

  /** Whether the fault applies only to a coded volume. */
  boolean needsCode() {
    return this == ROT || this == MANY;
  }

  /** Whether the fault destroys shards, which must then be rebuilt. */
  boolean destroysShards() {
    return EnumSet.of(ROT, EMPTY, LOSE).contains(this);
  }

  /** Whether the fault ends the mounts, so that calls in flight fail. */
  boolean endsMounts() {
    return this == ALL;
  }

  /** Whether the fault is the {@code kill -9} of one process. */
  boolean isSingleKill() {
    return EnumSet.of(KILL, MASTER, DIR, OSD, MOUNT, LOSE, EMPTY, OLD).contains(this);
  }

  private static void killAndRestart(BenchNodeProcess victim, FaultRandomizer faultRandomizer)
      throws Exception {
    victim.kill();
    sleepSeconds(faultRandomizer.restartDelaySeconds());
    victim.launch();
    victim.awaitRunning();
  }

  private static void freeze(
      BenchNodeProcess victim, BenchCluster cluster, FaultRandomizer faultRandomizer)
      throws Exception {
    long[] logged = logPositions(cluster);
    long victimLogged = victim.logLength();
    victim.pause(true);
    sleepSeconds(faultRandomizer.outageSeconds());
    victim.pause(false);
    awaitRejoinIfEvicted(cluster, victim, logged, victimLogged);
  }

  private static void disruptNetwork(
      BenchNodeProcess victim,
      BenchCluster cluster,
      FaultRandomizer faultRandomizer,
      NetworkFault fault)
      throws Exception {
    long[] logged = logPositions(cluster);
    long victimLogged = victim.logLength();
    fault.inject(victim.host());
    sleepSeconds(faultRandomizer.outageSeconds());
    victim.host().heal();
    awaitRejoinIfEvicted(cluster, victim, logged, victimLogged);
  }

  /** Picks a metadata node with a bias towards the master, which has more state at risk. */
  private static BenchNodeProcess masterOrAny(BenchCluster cluster, FaultRandomizer faultRandomizer)
      throws IOException {
    return faultRandomizer.random().nextBoolean()
        ? cluster.master()
        : faultRandomizer.pick(cluster.metadata());
  }

  private static long[] logPositions(BenchCluster cluster) throws IOException {
    long[] logged = new long[cluster.metadata().size()];
    for (int i = 0; i < logged.length; i++) {
      logged[i] = cluster.metadata().get(i).logLength();
    }
    return logged;
  }

  private static boolean hasLogged(BenchCluster cluster, long[] from, Pattern pattern)
      throws IOException {
    boolean found = false;
    for (int i = 0; i < from.length; i++) {
      found |= pattern.matcher(cluster.metadata().get(i).logFrom(from[i])).find();
    }
    return found;
  }

  /** Waits until the node, if it was evicted, has joined again by itself. */
  private static void awaitRejoinIfEvicted(
      BenchCluster cluster, BenchNodeProcess victim, long[] logged, long victimLogged)
      throws Exception {
    Pattern evicted =
        Pattern.compile("member=\\S*@" + victim.host().address() + ":\\d+ event=taken-out");
    sleepSeconds(2);
    Deadline deadline = Deadline.after(REJOIN_LIMIT);
    while (hasLogged(cluster, logged, evicted)
        && !victim.logFrom(victimLogged).contains("is running")) {
      if (deadline.hasExpired()) {
        throw new IllegalStateException(victim.name() + " was evicted and has not joined again");
      }
      sleepSeconds(1);
    }
  }

  private static void sleepSeconds(long seconds) throws InterruptedException {
    TimeUnit.SECONDS.sleep(seconds);
  }
}
