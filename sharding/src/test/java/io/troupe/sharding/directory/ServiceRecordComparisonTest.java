package io.troupe.sharding.directory;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.Build;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.StreamEndpoint;
import io.troupe.actors.id.NodeId;
import io.troupe.sharding.NodeRegistrationFixtures;
import java.lang.reflect.Constructor;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/**
 * Tests that all components of a service record except load are compared, since a change to an
 * omitted one would never be published.
 */
final class ServiceRecordComparisonTest {
  private static final Set<String> LOAD =
      Set.of("freeBytes", "filesOnlyHere", "stays", "unreachablePeers", "loadMibPerSecond");

  private static final NodeRegistration ONE =
      new NodeRegistration(
          new NodeId(new UUID(0, 1)),
          List.of(Role.MRC),
          "here:1",
          Optional.empty(),
          1,
          1,
          Optional.empty(),
          "here",
          Optional.of(0L),
          Optional.of(1L),
          1,
          1,
          Optional.empty(),
          0,
          0,
          Optional.empty(),
          List.of());

  /** Differs in every component. */
  private static final NodeRegistration OTHER =
      new NodeRegistration(
          new NodeId(new UUID(0, 2)),
          List.of(Role.OSD),
          "there:2",
          Optional.of(new StreamEndpoint("host", "/directory", "there:3")),
          2,
          2,
          Optional.of(Build.ofThisProcess()),
          "there",
          Optional.of(2L),
          Optional.of(2L),
          2,
          2,
          Optional.of("its disk fails"),
          2,
          2,
          Optional.of("its index is damaged"),
          List.of(ONE.node()));

  @Test
  void comparesAllComponentsExceptLoad() throws Exception {
    RecordComponent[] parts = NodeRegistration.class.getRecordComponents();
    Constructor<NodeRegistration> constructor =
        NodeRegistration.class.getConstructor(
            Arrays.stream(parts).map(RecordComponent::getType).toArray(Class<?>[]::new));
    for (RecordComponent changed : parts) {
      Object[] values = new Object[parts.length];
      for (int i = 0; i < parts.length; i++) {
        values[i] = parts[i].getAccessor().invoke(parts[i].equals(changed) ? OTHER : ONE);
      }
      NodeRegistration now = constructor.newInstance(values);

      assertThat(now).isNotEqualTo(ONE);
      assertThat(ServiceRegistrar.sameService(ONE, now))
          .as(changed.getName())
          .isEqualTo(LOAD.contains(changed.getName()));
    }
  }

  /** Otherwise {@code troupe osd remove} could accept an OSD that has got a file since. */
  @Test
  void distinguishesShardsFromSmallFiles() {
    assertThat(
            ServiceRegistrar.sameService(
                withOnlyHere(NodeRegistration.ONLY_SHARDS), withOnlyHere(1)))
        .isFalse();
  }

  private static NodeRegistration withOnlyHere(long bytes) {
    return NodeRegistrationFixtures.create(
        ONE.node(),
        ONE.roles(),
        ONE.address(),
        ONE.stream(),
        1,
        1,
        ONE.build(),
        ONE.zone(),
        Optional.of(bytes));
  }
}
