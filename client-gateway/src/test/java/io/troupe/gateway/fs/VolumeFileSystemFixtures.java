package io.troupe.gateway.fs;

import io.troupe.actors.id.VolumeId;
import io.troupe.actors.session.SessionEvent;
import io.troupe.gateway.data.FlushSafetyRules;
import io.troupe.gateway.data.WriteMemoryBudget;
import io.troupe.gateway.io.RetryExecutor;
import io.troupe.gateway.io.StripedIo;
import io.troupe.gateway.metadata.MetadataRpcClient;
import io.troupe.gateway.rpc.ClusterRpcClient;
import java.time.Clock;
import org.apache.pekko.actor.typed.ActorRef;

/** Creates {@link VolumeFileSystem} instances with defaults for tests. */
public final class VolumeFileSystemFixtures {
  private VolumeFileSystemFixtures() {}

  public static VolumeFileSystem create(
      VolumeId volume,
      ClusterRpcClient cluster,
      MetadataRpcClient mrc,
      StripedIo io,
      RetryExecutor retry,
      ActorRef<SessionEvent> session,
      Clock clock) {
    return new VolumeFileSystem(
        volume,
        cluster,
        mrc,
        io,
        retry,
        session,
        clock,
        FlushSafetyRules.ALL,
        new WriteMemoryBudget(0, retry.limit(), retry.timer()),
        DelegationClientOptions.random());
  }
}
