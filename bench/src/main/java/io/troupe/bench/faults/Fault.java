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
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/** What happens to a cluster. */
enum Fault {
  /** A node with metadata is killed, and started again after a while. */
  KILL("kill -9 of a node with metadata") {
    @Override
    void happen(Cluster cluster, Random random) throws Exception {
      killed(any(cluster.metadata(), random), random);
    }
  },
  /** The one that serves the volume. */
  MASTER("kill -9 of the one that serves the volume") {
    @Override
    void happen(Cluster cluster, Random random) throws Exception {
      killed(cluster.master(), random);
    }
  },
  /** The one that serves the directory. */
  DIR("kill -9 of the one that serves the directory") {
    @Override
    void happen(Cluster cluster, Random random) throws Exception {
      killed(cluster.directory(), random);
    }
  },
  /** One stands still for up to half a minute, and goes on as if nothing had been. */
  STOP("a node with metadata stands still for up to 30 s") {
    @Override
    void happen(Cluster cluster, Random random) throws Exception {
      stopped(masterOrAny(cluster, random), cluster, random);
    }
  },
  CUT("one is cut off from the network") {
    @Override
    void happen(Cluster cluster, Random random) throws Exception {
      disturbed(masterOrAny(cluster, random), cluster, random, Network.Host::cut);
    }
  },
  MUTE("one hears the others and is not heard") {
    @Override
    void happen(Cluster cluster, Random random) throws Exception {
      disturbed(masterOrAny(cluster, random), cluster, random, Network.Host::mute);
    }
  },
  DEAF("one is heard and hears nothing") {
    @Override
    void happen(Cluster cluster, Random random) throws Exception {
      disturbed(masterOrAny(cluster, random), cluster, random, Network.Host::deafen);
    }
  },
  /** OSDs, too; mounts stay. */
  ROLL("all but the gateways are stopped in order and started anew, one after the other") {
    @Override
    void happen(Cluster cluster, Random random) throws Exception {
      List<Node> order = new ArrayList<>(cluster.metadata());
      order.addAll(cluster.osds());
      Collections.shuffle(order, random);
      for (Node node : order) {
        node.terminate();
        node.launch();
        node.awaitRunning();
      }
    }
  },
  OSD("kill -9 of an OSD, started anew after up to 8 s") {
    @Override
    void happen(Cluster cluster, Random random) throws Exception {
      killed(any(cluster.osds(), random), random);
    }
  },
  FREEZE("an OSD stands still for up to 30 s") {
    @Override
    void happen(Cluster cluster, Random random) throws Exception {
      stopped(any(cluster.osds(), random), cluster, random);
    }
  },
  PULL("an OSD is cut off from the network") {
    @Override
    void happen(Cluster cluster, Random random) throws Exception {
      disturbed(any(cluster.osds(), random), cluster, random, Network.Host::cut);
    }
  },
  FLIP("bytes on the disk of an OSD have changed") {
    @Override
    void happen(Cluster cluster, Random random) throws Exception {
      cluster.awaitCopies();
      Rot.spoil(any(cluster.osds(), random).data(), random);
    }
  },
  /** Somebody else has to take its place before another one is lost. */
  LOSE("an OSD is killed and loses its disk; it begins anew with an empty one") {
    @Override
    void happen(Cluster cluster, Random random) throws Exception {
      cluster.awaitCopies();
      Node victim = any(cluster.osds(), random);
      victim.kill();
      Scratch.delete(victim.data());
      victim.launch();
      victim.awaitRunning();
      cluster.awaitCopies();
    }
  },
  /** Its index stays. */
  EMPTY("an OSD is killed, and comes back without any of its blocks") {
    @Override
    void happen(Cluster cluster, Random random) throws Exception {
      cluster.awaitCopies();
      Node victim = any(cluster.osds(), random);
      victim.kill();
      Scratch.delete(victim.data().resolve("objects/sets"));
      victim.launch();
      victim.awaitRunning();
    }
  },
  OLD("an OSD is killed, and comes back with its disk as it was some seconds before") {
    @Override
    void happen(Cluster cluster, Random random) throws Exception {
      cluster.awaitCopies();
      Node victim = any(cluster.osds(), random);
      Path backup = victim.data().resolveSibling("backup");
      victim.pause(true);
      cluster.copy(victim.data(), backup);
      victim.pause(false);
      pass(2 + random.nextInt(18));
      victim.kill();
      Scratch.delete(victim.data());
      Files.move(backup, victim.data());
      victim.launch();
      victim.awaitRunning();
    }
  },
  DRAIN("an OSD is drained, and then takes content again") {
    @Override
    void happen(Cluster cluster, Random random) throws Exception {
      cluster.awaitCopies();
      String address = any(cluster.osds(), random).address();
      cluster.run("osd", "drain", address);
      cluster.run("osd", "undrain", address);
    }
  },
  /** Gateways, too: calls that are under way fail. */
  ALL("kill -9 of everything at once") {
    @Override
    void happen(Cluster cluster, Random random) throws Exception {
      for (Node node : cluster.all()) {
        node.kill();
      }
      cluster.startAll();
    }
  },
  /** Of a busy cluster nobody may believe that a node which gets little time is dead. */
  LOAD("a minute of work and nothing else, after which all are members as before") {
    @Override
    void happen(Cluster cluster, Random random) throws Exception {
      long[] logged = positions(cluster);
      pass(60);
      if (hasLogged(cluster, logged, TAKEN_OUT)) {
        throw new IllegalStateException("a node that lived was taken out of the cluster");
      }
    }
  };

  private static final Pattern TAKEN_OUT = Pattern.compile("event=taken-out");

  private static final long LONGEST_AWAY = 20;

  /** Within which a node has to hear that it is out. */
  private static final long LEARNS_SECONDS = 60;

  private interface Disturbance {
    void happen(Network.Host host) throws IOException, InterruptedException;
  }

  private final String description;

  Fault(String description) {
    this.description = description;
  }

  /** Makes it happen; returns when all nodes run again. */
  abstract void happen(Cluster cluster, Random random) throws Exception;

  String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  String description() {
    return description;
  }

  /** Whether the processes that mount end, so that calls under way fail. */
  boolean endsMounts() {
    return this == ALL;
  }

  private static void killed(Node victim, Random random) throws Exception {
    victim.kill();
    pass(random.nextInt(8));
    victim.launch();
    victim.awaitRunning();
  }

  private static void stopped(Node victim, Cluster cluster, Random random) throws Exception {
    long[] logged = positions(cluster);
    victim.pause(true);
    pass(2 + random.nextInt(28));
    victim.pause(false);
    comeBack(cluster, victim, logged);
  }

  private static void disturbed(Node victim, Cluster cluster, Random random, Disturbance how)
      throws Exception {
    long[] logged = positions(cluster);
    how.happen(victim.host());
    pass(2 + random.nextLong(LONGEST_AWAY - 2));
    victim.host().heal();
    comeBack(cluster, victim, logged);
  }

  /** Who serves has more to lose. */
  private static Node masterOrAny(Cluster cluster, Random random) throws IOException {
    return random.nextBoolean() ? cluster.master() : any(cluster.metadata(), random);
  }

  private static Node any(List<Node> nodes, Random random) {
    return nodes.get(random.nextInt(nodes.size()));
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

  /**
   * A node that the others have taken out of the cluster ends when it hears of it, and whoever
   * supervises it starts it anew.
   */
  private static void comeBack(Cluster cluster, Node victim, long[] logged) throws Exception {
    Pattern takenOut =
        Pattern.compile("member=\\S*@" + victim.host().address() + ":\\d+ event=taken-out");
    pass(2);
    if (hasLogged(cluster, logged, takenOut) && !victim.awaitEnd(LEARNS_SECONDS)) {
      throw new IllegalStateException(victim.name() + " was taken out and does not end");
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
