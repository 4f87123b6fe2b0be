package io.troupe.osd.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.access.Capability;
import io.troupe.actors.access.Grant;
import io.troupe.actors.access.Rights;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.security.Bearer;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.Reference;
import io.troupe.actors.stream.Responder;
import java.lang.foreign.MemorySegment;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class CapabilitiesTest {
  private static final NodeId MRC = new NodeId(new UUID(1, 1));
  private static final OsdId OSD = new OsdId(new UUID(2, 2));
  private static final FileId FILE = new FileId(new VolumeId(new UUID(3, 3)), 17);
  private static final byte[] SECRET = new byte[32];
  private static final Bearer LIMITED =
      Bearer.guest("pc", new Grant(false, Optional.empty(), Optional.empty(), false));

  private final List<String> logged = new ArrayList<>();
  private Instant now = Instant.ofEpochSecond(1_000_000);
  private final Capabilities capabilities =
      new Capabilities(
          OSD,
          (signer, number) ->
              CompletableFuture.completedFuture(
                  signer.equals(MRC) && number == 1
                      ? Result.ok(SECRET)
                      : Result.failed(Errno.ENOENT)),
          () -> now,
          logged::add);

  private static final class Answer implements Responder {
    private final Bearer guest;
    private boolean isOk;

    Answer(Bearer guest) {
      this.guest = guest;
    }

    @Override
    public Optional<Bearer> guest() {
      return Optional.of(guest);
    }

    @Override
    public boolean begin() {
      return true;
    }

    @Override
    public void ok(MemorySegment bytes, long incarnation) {
      isOk = true;
    }

    @Override
    public void appended(long end, long incarnation) {
      throw new AssertionError("nothing is carried out here");
    }

    @Override
    public void failed(Errno errno, String detail) {
      assertThat(errno).isEqualTo(Errno.EACCES);
    }
  }

  private static byte[] signedAt(Instant then) {
    return new Capability(
            MRC,
            1,
            LIMITED.uuid(),
            FILE,
            Rights.READ,
            1,
            then.plus(Capability.VALIDITY),
            List.of(OSD))
        .signed(SECRET);
  }

  private boolean shows(byte[] signed) {
    Answer answer = new Answer(LIMITED);
    assertThat(
            capabilities.admit(
                request(ObjectRequest.Kind.SHOW, FILE, 0), MemorySegment.ofArray(signed), answer))
        .isFalse();
    return answer.isOk;
  }

  private static ObjectRequest request(ObjectRequest.Kind kind, FileId file, int view) {
    return new ObjectRequest(kind, file, 0, 0, 1, 0, view);
  }

  private boolean admits(Bearer guest, ObjectRequest request) {
    return capabilities.admit(request, MemorySegment.NULL, new Answer(guest));
  }

  @Test
  void aCapabilityEndsWithinAMinuteAndDoesNotComeBack() {
    byte[] signed = signedAt(now);
    ObjectRequest read = request(ObjectRequest.Kind.READ, FILE, 1);
    assertThat(shows(signed)).isTrue();
    assertThat(admits(LIMITED, read)).isTrue();
    assertThat(admits(LIMITED, read.of(1))).as("of a set").isFalse();

    now = now.plusSeconds(51);

    assertThat(admits(LIMITED, read)).isFalse();
    assertThat(shows(signed)).isFalse();
  }

  @Test
  void aCapabilityForARunCoversExactlyItsFiles() {
    FileId before = new FileId(FILE.volume(), FILE.inode() - 1);
    Capability run =
        new Capability(
            MRC,
            1,
            LIMITED.uuid(),
            before,
            Rights.WRITE,
            1,
            now.plus(Capability.VALIDITY),
            List.of(OSD),
            3);

    assertThat(shows(run.signed(SECRET))).isTrue();

    assertThat(
            LongStream.rangeClosed(-1, 3)
                .mapToObj(i -> new FileId(FILE.volume(), before.inode() + i))
                .map(file -> admits(LIMITED, request(ObjectRequest.Kind.WRITE, file, 1))))
        .containsExactly(false, true, true, true, false);
  }

  @Test
  void eachMemberOfABatchNeedsItsOwnCapability() {
    FileId root = new FileId(FILE.volume(), FileId.ROOT_INODE);
    Optional<Bearer> guest = Optional.of(LIMITED);
    assertThat(shows(signedAt(now))).isTrue();

    assertThat(admits(LIMITED, request(ObjectRequest.Kind.BATCH, root, 0))).isTrue();

    assertThat(capabilities.permits(guest, request(ObjectRequest.Kind.READ, FILE, 1))).isTrue();
    assertThat(capabilities.permits(guest, request(ObjectRequest.Kind.WRITE, FILE, 1))).isFalse();
    assertThat(capabilities.permits(guest, request(ObjectRequest.Kind.READ, root, 1))).isFalse();
  }

  @Test
  void namesAClockThatIsAnHourOff() {
    assertThat(shows(signedAt(now.plusSeconds(3600)))).isFalse();
    assertThat(shows(signedAt(now.minusSeconds(3600)))).isFalse();

    assertThat(logged).hasSize(2).allMatch(cause -> cause.contains("the clock of its MRC"));
  }

  @Test
  void noBitOfItCanBeChangedOrLeftOut() {
    byte[] signed = signedAt(now);

    for (int bit = 0; bit < signed.length * Byte.SIZE; bit++) {
      byte[] changed = signed.clone();
      changed[bit / Byte.SIZE] ^= (byte) (1 << (bit % Byte.SIZE));
      assertThat(shows(changed)).as("bit %d", bit).isFalse();
      assertThat(shows(Arrays.copyOf(signed, bit / Byte.SIZE))).isFalse();
    }
  }

  @Test
  void aKeyWithoutLimitsNeedsNoneAndIsNoOsd() {
    Bearer full = Bearer.guest("operator", Grant.ALL);

    assertThat(admits(full, request(ObjectRequest.Kind.WRITE, FILE, 1))).isTrue();
    assertThat(admits(full, request(ObjectRequest.Kind.WRITE, FILE, ObjectRequest.COPIES)))
        .isFalse();
    assertThat(admits(full, request(ObjectRequest.Kind.WRITE, Reference.segment(1, 1), 0)))
        .isFalse();
  }
}
