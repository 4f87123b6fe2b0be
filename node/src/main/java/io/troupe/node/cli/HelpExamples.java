package io.troupe.node.cli;

import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;

/** The example command lines of {@code --help}. */
final class HelpExamples {
  static final String ALL =
      """
      troupe up --mount /mnt/home
      troupe node --roles dir,mrc,osd --data /data/troupe --host head
      troupe node --join @token --data /data/troupe
      troupe node replace node3:2551 node4:2551
      troupe recover --data /data/troupe node1:2551 node2:2551
      troupe mkvol home --replicas 3 --node head
      troupe mkvol archive --code 4+1
      troupe lsvol --node head
      troupe chvol home --audit on
      troupe chvol home --trash 7d
      troupe rmvol scratch
      troupe du /mnt/home/projects --depth 2
      troupe trash list /mnt/home/projects
      troupe trash restore /mnt/home/projects/thesis
      troupe trash restore home:/notes.txt --as notes.old.txt
      troupe trash empty /mnt/home/scratch
      troupe console --node head
      troupe top --by client
      troupe top /mnt/home
      troupe mount home /mnt/home --node head --key laptop.pem --background
      troupe mount --backup /backup/home /mnt/backups
      troupe umount /mnt/home
      troupe remount /mnt/home
      troupe session list home --lock-details
      troupe session evict home 5f3a9c0e71b2d846
      troupe share smb /mnt/home --name home
      troupe s3 key create alice --volume home:/data --user alice
      troupe csi controller --node head --volume kubernetes
      troupe csi node --name worker1 --mounts /mounts
      troupe csi bootstrap --data /data --ca ca --key-secret key
      troupe s3 key list
      troupe s3 key revoke alice
      troupe s3 serve --listen 0.0.0.0:9000 --certificate s3.pem --node head
      troupe watch /mnt/home/inbox
      troupe info /mnt/home/disk.img
      troupe check home /physics
      troupe snapshot create home before-upgrade
      troupe snapshot list home
      troupe snapshot remove home before-upgrade
      troupe snapshot diff home monday friday
      troupe snapshot restore home monday /physics --dry-run
      troupe snapshot schedule home --every 1h --keep 24h,7d,4w
      troupe partition list home
      troupe partition move home/0 node2:2551
      troupe partition add home node4:2551
      troupe partition remove home node3:2551
      troupe partition replace home node3:2551 node4:2551
      troupe replicas set -r /mnt/home/physics 3
      troupe replicas set -r /mnt/home/archive --code 4+1
      troupe replicas fill /mnt/home/images --site paris --keep 7d
      troupe replicas list /mnt/home/images
      troupe replicas unpin /mnt/home/images --site paris
      troupe code archive
      troupe directory list
      troupe directory move node2:2551
      troupe directory add node4:2551
      troupe directory remove node3:2551
      troupe directory replace node3:2551 node4:2551
      troupe osd add /mnt/disk1 /mnt/disk2 --index /mnt/ssd --join @token
      troupe osd list
      troupe osd drain node3:2551
      troupe osd undrain node3:2551
      troupe osd remove node3:2551
      troupe maintenance node3 --for 4h
      troupe maintenance node3 --end
      troupe decommission node3:2551
      troupe invite --roles osd
      troupe login @login.txt
      troupe client create laptop
      troupe client create lab1 --volume home:/physics --map-users 1000=2001
      troupe key list
      troupe key revoke laptop
      troupe quota home
      troupe quota set home:/physics --bytes 100GiB
      troupe quota set home --user alice --files 1000000
      troupe audit home --json
      troupe backup create home /backup/home --password-file backup.key
      troupe backup create home s3://backups/home --share 2/4
      troupe backup list /backup/home
      troupe backup verify /backup/home
      troupe backup prune /backup/home --keep 24h,7d,4w
      troupe backup restore /backup/home home2 --at 2030-01-31T18:00
      troupe backup password /backup --password-file old --new-password-file new
      troupe plugins list --node head
      troupe plugins check /etc/troupe/plugins
      troupe status --node head
      troupe doctor --data /data/troupe
      troupe doctor --smb-conf /etc/samba/smb.conf
      troupe config --changed --config troupe.conf
      troupe lsm verify /data/troupe
      troupe lsm repair /data/troupe
      troupe lsm dump /data/troupe
      troupe lsm stats /data/troupe
      """;

  private HelpExamples() {}

  /** The examples of a subcommand and of those below it. */
  static Stream<String> of(CommandSpec command) {
    String prefix = command.qualifiedName() + " ";
    return command.parent() == null
        ? Stream.empty()
        : ALL.lines().filter(line -> (line + " ").startsWith(prefix));
  }
}
