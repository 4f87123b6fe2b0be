package io.troupe.node.cli.process;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.id.VolumeId;
import io.troupe.node.cli.connection.VolumePath;
import io.troupe.node.cli.keys.S3KeyIssuer;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.login.UserIds;
import io.troupe.node.runtime.NodeOptions;
import io.troupe.node.runtime.NodeRuntime;
import io.troupe.node.runtime.ProcessUser;
import io.troupe.s3.auth.AccessKey;
import io.troupe.s3.auth.AccessKeyDirectory;
import java.io.File;
import java.io.IOException;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/** The S3 gateway of {@code troupe up}, with a key for the user who runs it. */
record QuickStartS3(NodeOptions options, String volume) implements ForegroundNode.StartAction {
  private static final String KEY_PREFIX = "up-";

  @Override
  public void run(NodeRuntime node) throws IOException, InterruptedException {
    AccessKey key = key(node);
    String endpoint = node.serveS3();
    System.out.printf(
        """
        S3 is served on %1$s. For the AWS CLI, add this to ~/.aws/config:
        [profile troupe]
        endpoint_url = %1$s
        region = us-east-1
        aws_access_key_id = %2$s
        aws_secret_access_key = %3$s
        """,
        endpoint, key.id(), key.secret());
  }

  /** Returns the key of an earlier start, or a new one. */
  private AccessKey key(NodeRuntime node) throws IOException, InterruptedException {
    File access = options.data().resolve("access.conf").toFile();
    if (!access.exists()) {
      throw new CommandFailedException(
          "S3 needs a secured cluster, because its keys are restricted; do not set troupe.security");
    }
    AccessKeyDirectory keys =
        new AccessKeyDirectory(NodeOptions.s3Keys(options.config(), options.data()));
    S3KeyIssuer issuer =
        new S3KeyIssuer(
            node.address(), ConfigFactory.parseFile(access).withFallback(options.config()), keys);
    ProcessUser user = ProcessUser.current();
    VolumeId id =
        node.client().clusterView().toCompletableFuture().join().volume(volume).orElseThrow().id();
    for (AccessKey earlier : keys.list()) {
      if (earlier.name().matches(KEY_PREFIX + "[0-9a-f]{8}")
          && earlier.volume().equals(volume)
          && earlier.uid() == user.uid()) {
        if (issuer.isUsable(earlier, id)) {
          return earlier;
        }
        issuer.revoke(earlier.name());
      }
    }
    return issuer.create(
        KEY_PREFIX + HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextInt()),
        new VolumePath(volume, "/"),
        new UserIds(user.uid(), user.gid(), List.of()),
        true);
  }
}
