package io.troupe.osd.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.access.FileCapabilityToken;
import io.troupe.actors.access.PermissionBits;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.transport.ObjectResponder;
import java.lang.foreign.MemorySegment;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class CapabilityVerifierTest {
  private static final NodeId MRC = new NodeId(new UUID(1, 1));
  private static final OsdId OSD = new OsdId(new UUID(2, 2));
  private static final FileId FILE = new FileId(new VolumeId(new UUID(3, 3)), 17);
  private static final byte[] SECRET = new byte[32];
  private static final CertificateSubject LIMITED =
      CertificateSubject.newUntrustedClient(
          "pc", new ClientKeyPermissions(false, Optional.empty(), Optional.empty(), false));

  private final List<String> logged = new ArrayList<>();
  private Instant now = Instant.ofEpochSecond(1_000_000);
  private final CapabilityVerifier capabilityVerifier =
      new CapabilityVerifier(
          OSD,
          (signer, number) ->
              CompletableFuture.completedFuture(
                  signer.equals(MRC) && number == 1
                      ? Result.ok(SECRET)
                      : Result.failed(Errno.ENOENT)),
          () -> now,
          logged::add);

  private static final class RecordingResponder implements ObjectResponder {
    private final CertificateSubject untrustedClient;
    private boolean isOk;

    RecordingResponder(CertificateSubject untrustedClient) {
      this.untrustedClient = untrustedClient;
    }

    @Override
    public Optional<CertificateSubject> untrustedClient() {
      return Optional.of(untrustedClient);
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
    public void failed(Errno errno, String detail) {
      assertThat(errno).isEqualTo(Errno.EACCES);
    }
  }

  private static byte[] signedAt(Instant then) {
    return new FileCapabilityToken(
            MRC,
            1,
            LIMITED.uuid(),
            FILE,
            PermissionBits.READ,
            1,
            then.plus(FileCapabilityToken.VALIDITY),
            List.of(OSD),
            1,
            0)
        .signed(SECRET);
  }

  private boolean presents(byte[] signed) {
    RecordingResponder recordingResponder = new RecordingResponder(LIMITED);
    assertThat(
            capabilityVerifier.admit(
                request(ObjectRequest.Kind.SHOW, FILE, 0),
                MemorySegment.ofArray(signed),
                recordingResponder))
        .isFalse();
    return recordingResponder.isOk;
  }

  private static ObjectRequest request(ObjectRequest.Kind kind, FileId file, int view) {
    return ObjectRequest.of(kind, ObjectTarget.live(file, 0, view), new ObjectExtent(0, 0, 1));
  }

  private boolean admits(CertificateSubject untrustedClient, ObjectRequest request) {
    return capabilityVerifier.admit(
        request, MemorySegment.NULL, new RecordingResponder(untrustedClient));
  }

  @Test
  void capabilityExpiresWithinAMinuteAndCannotBeReused() {
    byte[] signed = signedAt(now);
    ObjectRequest read = request(ObjectRequest.Kind.READ, FILE, 1);
    assertThat(presents(signed)).isTrue();
    assertThat(admits(LIMITED, read)).isTrue();
    assertThat(admits(LIMITED, read.inSet(1))).as("of a set").isFalse();

    now = now.plusSeconds(51);

    assertThat(admits(LIMITED, read)).isFalse();
    assertThat(presents(signed)).isFalse();
  }

  @Test
  void aCapabilityForARunCoversExactlyItsFiles() {
    FileId before = new FileId(FILE.volume(), FILE.inode() - 1);
    FileCapabilityToken run =
        new FileCapabilityToken(
            MRC,
            1,
            LIMITED.uuid(),
            before,
            PermissionBits.WRITE,
            1,
            now.plus(FileCapabilityToken.VALIDITY),
            List.of(OSD),
            3,
            0);

    assertThat(presents(run.signed(SECRET))).isTrue();

    assertThat(
            LongStream.rangeClosed(-1, 3)
                .mapToObj(i -> new FileId(FILE.volume(), before.inode() + i))
                .map(file -> admits(LIMITED, request(ObjectRequest.Kind.WRITE, file, 1))))
        .containsExactly(false, true, true, true, false);
  }

  @Test
  void eachMemberOfABatchNeedsItsOwnCapability() {
    FileId root = new FileId(FILE.volume(), FileId.ROOT_INODE);
    Optional<CertificateSubject> untrustedClient = Optional.of(LIMITED);
    assertThat(presents(signedAt(now))).isTrue();

    assertThat(admits(LIMITED, request(ObjectRequest.Kind.BATCH, root, 0))).isTrue();

    assertThat(
            capabilityVerifier.permits(untrustedClient, request(ObjectRequest.Kind.READ, FILE, 1)))
        .isTrue();
    assertThat(
            capabilityVerifier.permits(untrustedClient, request(ObjectRequest.Kind.WRITE, FILE, 1)))
        .isFalse();
    assertThat(
            capabilityVerifier.permits(untrustedClient, request(ObjectRequest.Kind.READ, root, 1)))
        .isFalse();
  }

  @Test
  void reportsClockSkewOfAnHour() {
    assertThat(presents(signedAt(now.plusSeconds(3600)))).isFalse();
    assertThat(presents(signedAt(now.minusSeconds(3600)))).isFalse();

    assertThat(logged).hasSize(2).allMatch(cause -> cause.contains("its MRC's clock"));
  }

  @Test
  void rejectsModifiedOrTruncatedCapability() {
    byte[] signed = signedAt(now);

    for (int bit = 0; bit < signed.length * Byte.SIZE; bit++) {
      byte[] changed = signed.clone();
      changed[bit / Byte.SIZE] ^= (byte) (1 << (bit % Byte.SIZE));
      assertThat(presents(changed)).as("bit %d", bit).isFalse();
      assertThat(presents(Arrays.copyOf(signed, bit / Byte.SIZE))).isFalse();
    }
  }

  @Test
  void unrestrictedKeyNeedsNoCapabilityButCannotActAsOsd() {
    CertificateSubject full =
        CertificateSubject.newUntrustedClient("operator", ClientKeyPermissions.ALL);

    assertThat(admits(full, request(ObjectRequest.Kind.WRITE, FILE, 1))).isTrue();
    assertThat(
            admits(
                full,
                new ObjectRequest.Write(
                    new ObjectTarget.Migration(FILE, 0, 0, 0), ObjectExtent.ofLength(1))))
        .isFalse();
    assertThat(
            admits(
                full,
                new ObjectRequest.Write(new ObjectTarget.Segment(1, 1), ObjectExtent.ofLength(1))))
        .isFalse();
  }

  @Test
  void aLiveCapabilityReadsNoSnapshot() {
    ObjectRequest read = request(ObjectRequest.Kind.READ, FILE, 1).inSnapshot(4);

    assertThat(presents(signedAt(now))).isTrue();

    assertThat(admits(LIMITED, read)).isFalse();
    assertThat(capabilityVerifier.permits(Optional.of(LIMITED), read)).isFalse();
  }

  @Test
  void aSnapshotCapabilityReadsOnlyItsSnapshot() {
    FileCapabilityToken token =
        new FileCapabilityToken(
            MRC,
            1,
            LIMITED.uuid(),
            FILE,
            PermissionBits.READ,
            1,
            now.plus(FileCapabilityToken.VALIDITY),
            List.of(OSD),
            1,
            4);
    ObjectRequest live = request(ObjectRequest.Kind.READ, FILE, 1);

    assertThat(presents(token.signed(SECRET))).isTrue();

    assertThat(FileCapabilityToken.read(token.signed(SECRET))).contains(token);
    assertThat(
            Stream.of(live.inSnapshot(4), live.inSnapshot(5), live)
                .map(read -> admits(LIMITED, read)))
        .containsExactly(true, false, false);
  }

  @Test
  void aCacheNeedsACapabilityForTheSameFileAndSnapshot() {
    ObjectRequest cached = request(ObjectRequest.Kind.CACHE, FILE, 1).inCache();
    byte[] forOtherOsd =
        new FileCapabilityToken(
                MRC,
                1,
                LIMITED.uuid(),
                FILE,
                PermissionBits.READ,
                1,
                now.plus(FileCapabilityToken.VALIDITY),
                List.of(OsdId.ofSet(5)),
                1,
                0)
            .signed(SECRET);
    assertThat(admits(LIMITED, cached)).isFalse();

    capabilityVerifier.admit(
        request(ObjectRequest.Kind.SHOW, FILE, 0).inCache(),
        MemorySegment.ofArray(forOtherOsd),
        new RecordingResponder(LIMITED));

    assertThat(
            Stream.of(
                    cached,
                    cached.inSnapshot(4).inCache(),
                    request(ObjectRequest.Kind.CACHE, FILE, 1),
                    request(ObjectRequest.Kind.CACHE, new FileId(FILE.volume(), 18), 1).inCache())
                .map(r -> admits(LIMITED, r)))
        .containsExactly(true, false, false, false);
  }
}
