package io.troupe.backup.catalog;

import io.troupe.actors.directory.VolumePolicyNames;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.quota.Quota;
import io.troupe.actors.snapshot.SnapshotDirectoryNames;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.VolumeFeature;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.backup.repository.Decoder;
import io.troupe.backup.repository.Encoder;
import java.util.List;
import java.util.Set;

/**
 * The settings of a volume that a restore needs.
 *
 * @param quotas the accounts that have a limit; a directory's account has its inode number in the
 *     backup
 * @param policies without the erasure code, which the root directory records
 * @param snapshotDirectory one of the {@link SnapshotDirectoryNames}
 */
public record VolumeDescription(
    String name,
    VolumePolicy policy,
    int partitions,
    int metadataReplicas,
    List<Quota> quotas,
    VolumePolicyNames policies,
    String snapshotDirectory) {
  public VolumeDescription {
    policies =
        new VolumePolicyNames(
            policies.placement(), policies.replicaSelection(), policies.authorization());
  }

  public boolean hasDefaultSnapshotDirectory() {
    return snapshotDirectory.equals(SnapshotDirectoryNames.DEFAULT);
  }

  /** Must end the document, because its last fields are optional. */
  void encode(Encoder out) {
    out.text(name)
        .unsigned(policy.striping().objectSizeBytes())
        .unsigned(policy.striping().width())
        .unsigned(policy.rootMode())
        .unsigned(policy.rootUid())
        .unsigned(policy.rootGid())
        .list(policy.durability().stream().toList(), (durability, o) -> o.text(durability.name()))
        .unsigned(policy.replicas())
        .list(policy.features().stream().sorted().toList(), (feature, o) -> o.text(feature.name()))
        .unsigned(partitions)
        .unsigned(metadataReplicas)
        .list(
            quotas,
            (quota, o) ->
                o.text(quota.account().kind().name())
                    .number(quota.account().id())
                    .number(quota.limit().bytes())
                    .number(quota.limit().files()));
    if (!policies.equals(VolumePolicyNames.DEFAULT) || !hasDefaultSnapshotDirectory()) {
      out.text(policies.placement())
          .text(policies.replicaSelection())
          .text(policies.authorization());
    }
    if (!hasDefaultSnapshotDirectory()) {
      out.text(snapshotDirectory);
    }
  }

  static VolumeDescription decode(Decoder in) {
    return new VolumeDescription(
        in.text(),
        new VolumePolicy(
            new StripingPolicy(in.unsigned(), in.unsigned()),
            in.unsigned(),
            in.unsigned(),
            in.unsigned(),
            in.list(d -> MetadataDurability.valueOf(d.text())).stream().findFirst(),
            in.unsigned(),
            Set.copyOf(in.list(d -> VolumeFeature.valueOf(d.text())))),
        in.unsigned(),
        in.unsigned(),
        in.list(
            d ->
                new Quota(
                    new Account(Account.Kind.valueOf(d.text()), d.number()),
                    new Amount(d.number(), d.number()),
                    Amount.NONE)),
        in.hasRemaining()
            ? new VolumePolicyNames(in.text(), in.text(), in.text())
            : VolumePolicyNames.DEFAULT,
        in.hasRemaining() ? in.text() : SnapshotDirectoryNames.DEFAULT);
  }
}
