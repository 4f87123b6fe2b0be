package io.troupe.osd.access;

import io.troupe.actors.access.Capability;
import io.troupe.actors.access.Rights;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.security.Bearer;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.Responder;
import io.troupe.osd.set.OsdSets;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * Admits an untrusted client's request if its key, or a capability that it has presented, permits
 * it. Capabilities are cached until they expire or are evicted; a refused client presents its
 * capability again. Thread-safe.
 */
public final class Capabilities {
  /** About 20 MB of heap. */
  private static final int MOST = 100_000;

  /** Exceeds the permitted clock skew between nodes. */
  private static final Duration SLACK = Duration.ofSeconds(5);

  /** The keys that MRCs sign with. */
  public interface Secrets {
    /**
     * Looks up a signing key. ENOENT means that it does not exist; any other failure may be
     * transient.
     */
    CompletionStage<Result<byte[]>> of(NodeId signer, long number);
  }

  private record Subject(String bearer, FileId file, int set, int right) {}

  private record Shown(int view, Instant until) {}

  private final OsdId self;
  private final Secrets secrets;
  private final InstantSource clock;
  private final Consumer<String> refused;
  private final SequencedMap<Subject, Shown> shown = new LinkedHashMap<>();

  /**
   * Creates a verifier.
   *
   * @param refused receives the reason of each denial, with the same text for each retry of a
   *     client
   */
  public Capabilities(OsdId self, Secrets secrets, InstantSource clock, Consumer<String> refused) {
    this.self = self;
    this.secrets = secrets;
    this.clock = clock;
    this.refused = refused;
  }

  /** Returns true if the request should be executed. Otherwise this method handles the reply. */
  public boolean admit(ObjectRequest request, MemorySegment payload, Responder responder) {
    Optional<Bearer> guest = responder.guest();
    if (request.kind() == ObjectRequest.Kind.SHOW) {
      if (guest.isEmpty()) {
        responder.failed(Errno.EINVAL, "only untrusted clients present capabilities");
      } else if (responder.begin()) {
        show(guest.get(), request, payload.toArray(ValueLayout.JAVA_BYTE), responder);
      }
      return false;
    }
    Optional<String> flaw = guest.isEmpty() ? Optional.empty() : flaw(guest.get(), request);
    flaw.ifPresent(why -> refuse(guest.orElseThrow(), why, responder));
    return flaw.isEmpty();
  }

  /** Whether a member of a batch may be served. Nothing is answered or reported. */
  public boolean permits(Optional<Bearer> guest, ObjectRequest member) {
    return guest.isEmpty() || flaw(guest.get(), member).isEmpty();
  }

  private void refuse(Bearer guest, String why, Responder responder) {
    refused.accept(guest + " " + why);
    responder.failed(Errno.EACCES, guest + " " + why);
  }

  private Optional<String> flaw(Bearer guest, ObjectRequest request) {
    boolean reads = request.kind() == ObjectRequest.Kind.READ;
    boolean isLimited = guest.grant().orElseThrow().isLimited();
    if (request.viewVersion() >= ObjectRequest.COPIES
        || (OsdSets.isSegment(request.file())
            && (isLimited || !reads || request.referral().isEmpty()))) {
      return Optional.of("has sent a request that is reserved for OSDs");
    }
    if (!isLimited) {
      return Optional.empty();
    }
    if (request.kind() == ObjectRequest.Kind.BATCH) { // each member is checked later
      return guest.grant().orElseThrow().has(request.file().volume())
          ? Optional.empty()
          : Optional.of("has requested a volume that its key does not cover");
    }
    Optional<Shown> found =
        find(
            new Subject(
                guest.id(), request.file(), request.set(), reads ? Rights.READ : Rights.WRITE));
    if (found.isEmpty() || clock.instant().isAfter(found.get().until())) {
      return Optional.of(
          "has presented no valid capability to " + (reads ? "read" : "write") + " that file");
    }
    return request.viewVersion() > found.get().view()
        ? Optional.of("names a later view than its capability")
        : Optional.empty();
  }

  private void show(Bearer guest, ObjectRequest request, byte[] signed, Responder responder) {
    Optional<Capability> read = Capability.read(signed);
    Optional<String> flaw =
        read.isEmpty() ? Optional.of("that cannot be read") : flaw(guest, request, read.get());
    if (flaw.isPresent()) {
      refuse(guest, "has presented a capability " + flaw.get(), responder);
      return;
    }
    Capability c = read.orElseThrow();
    var unused =
        secrets
            .of(c.signer(), c.keyNumber())
            .thenAccept(
                secret -> {
                  if (secret instanceof Result.Ok<byte[]>(byte[] bytes)
                      && Capability.isSignedWith(signed, bytes)) {
                    keep(guest, request.set(), c);
                    responder.ok(MemorySegment.NULL, 0);
                  } else if (secret instanceof Result.Failed<byte[]> f
                      && f.errno() != Errno.ENOENT) {
                    responder.failed(Errno.EAGAIN, f.detail());
                  } else {
                    refuse(
                        guest,
                        "has presented a capability that no running MRC has signed",
                        responder);
                  }
                });
  }

  private Optional<String> flaw(Bearer guest, ObjectRequest request, Capability c) {
    Instant now = clock.instant();
    if (!c.bearer().equals(guest.uuid())) {
      return Optional.of("of another client");
    }
    if (!c.covers(request.file())) {
      return Optional.of("for another file");
    }
    if (!c.osds().contains(request.set() == 0 ? self : OsdId.ofSet(request.set()))) {
      return Optional.of("for other OSDs");
    }
    if (now.isAfter(c.until())) {
      return Optional.of("that has expired, or the clock of its MRC is behind this one");
    }
    return c.until().isAfter(now.plus(Capability.VALIDITY).plus(SLACK))
        ? Optional.of("that is valid for too long: the clock of its MRC is ahead of this one")
        : Optional.empty();
  }

  private synchronized Optional<Shown> find(Subject subject) {
    return Optional.ofNullable(shown.get(subject));
  }

  /** Caches a capability. One that arrives late does not replace a newer one. */
  private synchronized void keep(Bearer guest, int set, Capability c) {
    Instant now = clock.instant();
    for (FileId file : c.covered()) {
      for (int right : new int[] {Rights.READ, Rights.WRITE}) {
        Subject subject = new Subject(guest.id(), file, set, right);
        if (c.allows(right)
            && find(subject)
                .filter(s -> s.until().isAfter(c.until()) && s.view() >= c.view())
                .isEmpty()) {
          shown.putLast(subject, new Shown(c.view(), c.until()));
        }
      }
    }
    while (!shown.isEmpty()
        && (shown.size() > MOST || now.isAfter(shown.firstEntry().getValue().until()))) {
      shown.pollFirstEntry();
    }
  }
}
