package io.troupe.node.keys;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.directory.Role;
import io.troupe.actors.security.Bearer;
import io.troupe.actors.security.Key;
import io.troupe.actors.security.Pem;
import io.troupe.sharding.security.OfficeWords;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class ClerkTest {
  private static final Clerk.Place PLACE = new Clerk.Place("[::1]:2551", 40_000);
  private static final Optional<Bearer> DIR = Optional.of(Bearer.fresh("head", Set.of(Role.DIR)));
  private static final String PUBLIC = OfficeWords.of(Key.pair().getPublic());

  private final TestKeys keys = new TestKeys();
  private final List<Bearer> withdrawn = new ArrayList<>();
  private Instant now = Instant.now();
  private boolean isDiskFull;
  private String stored = "";
  private final Ledger ledger = new Ledger(List.of(), this::store, withdrawn::add);
  private final Clerk clerk =
      new Clerk(keys.authority(), ledger, () -> true, Duration.ofDays(90), () -> now);

  private void store(String text) throws IOException {
    if (isDiskFull) {
      throw new IOException("No space left on device");
    }
    stored = text;
  }

  private List<String> ask(Optional<Bearer> caller, String... words) throws Exception {
    return clerk.answer(PLACE, caller, List.of(words));
  }

  private Token invite(String roles) throws Exception {
    return Token.decode(ask(DIR, Clerk.INVITE, roles, "60").getFirst());
  }

  private List<String> join(Token token) throws Exception {
    return ask(Optional.empty(), Clerk.JOIN, token.secret(), "new", PUBLIC);
  }

  private static Bearer bearer(List<String> answer) throws Exception {
    return Bearer.of(Pem.certificates(answer.getFirst()).getFirst()).orElseThrow();
  }

  @Test
  void aTokenTellsWhereToGoAndWhomToBelieve() throws Exception {
    Token token = invite("mrc osd");

    assertThat(token.office()).isEqualTo("[::1]:40000");
    assertThat(token.roles()).containsExactlyInAnyOrder(Role.MRC, Role.OSD);
    assertThat(token.isBy(keys.authority().key().certificate())).isTrue();
    assertThat(token.isBy(new TestKeys().authority().key().certificate())).isFalse();
    assertThat(Token.decode(token.encode().replaceAll("(.{40})", "$1\r\n "))).isEqualTo(token);
    for (int end = 0; end < token.encode().length(); end++) {
      String cut = token.encode().substring(0, end);
      assertThatThrownBy(() -> Token.decode(cut)).hasMessageContaining("incomplete token");
    }
  }

  @Test
  void aTokenCountsOnceAndForItsTime() throws Exception {
    Token used = invite("osd");
    Token late = invite("osd");

    assertThat(bearer(join(used)).roles()).containsExactly(Role.OSD);
    assertThatThrownBy(() -> join(used)).hasMessageContaining("already used");
    now = now.plusSeconds(61);
    assertThatThrownBy(() -> join(late)).hasMessageContaining("expired");
  }

  @Test
  void onlyNodesWithRoleDirGetTheAuthority() throws Exception {
    assertThat(join(invite("mrc osd gateway")).get(1)).isEmpty();
    assertThat(Pem.key(join(invite("dir")).get(1))).isEqualTo(keys.authority().key());
  }

  @Test
  void othersCanOnlyRenewWhatTheyHave() throws Exception {
    Optional<Bearer> osd = Optional.of(bearer(join(invite("osd"))));
    Optional<Bearer> client = Optional.of(bearer(ask(DIR, Clerk.CREATE, "laptop", PUBLIC)));

    for (Optional<Bearer> caller : List.of(osd, client, Optional.<Bearer>empty())) {
      assertThatThrownBy(() -> ask(caller, Clerk.INVITE, "dir", "60"))
          .hasMessageContaining("requires");
      assertThatThrownBy(() -> ask(caller, Clerk.CREATE, "x", PUBLIC))
          .hasMessageContaining("requires");
      assertThatThrownBy(() -> ask(caller, Clerk.WITHDRAW, "laptop"))
          .hasMessageContaining("requires");
      assertThatThrownBy(() -> ask(caller, Clerk.LIST)).hasMessageContaining("requires");
    }
    assertThat(bearer(ask(client, OfficeWords.RENEW, PUBLIC))).isEqualTo(client.orElseThrow());
    assertThatThrownBy(() -> ask(Optional.empty(), OfficeWords.RENEW, PUBLIC))
        .hasMessageContaining("requires a key");
  }

  @Test
  void aNameCannotSayMoreThanAName() {
    assertThatThrownBy(() -> ask(DIR, Clerk.CREATE, "x,OU=dir", PUBLIC))
        .hasMessageContaining("a name has");
  }

  @Test
  void aNameIsFreeAgainWhenItsKeyIsWithdrawnWhichThatStays() throws Exception {
    Bearer first = bearer(ask(DIR, Clerk.CREATE, "laptop", PUBLIC));
    assertThatThrownBy(() -> ask(DIR, Clerk.CREATE, "laptop", PUBLIC))
        .hasMessageContaining("has a key");

    ask(DIR, Clerk.WITHDRAW, "laptop");
    Bearer second = bearer(ask(DIR, Clerk.CREATE, "laptop", PUBLIC));

    assertThat(withdrawn).containsExactly(first);
    List<Bearer> afterRestart = new ArrayList<>();
    assertThat(
            Ledger.entries(
                new Ledger(stored.lines().toList(), text -> {}, afterRestart::add).lines()))
        .containsExactlyInAnyOrder(new Ledger.Entry(first, true), new Ledger.Entry(second, false));
    assertThat(afterRestart).containsExactly(first);
  }

  @Test
  void whoHasFilledTheDiskCanBeWithdrawn() throws Exception {
    Bearer laptop = bearer(ask(DIR, Clerk.CREATE, "laptop", PUBLIC));

    isDiskFull = true;
    assertThatThrownBy(() -> ask(DIR, Clerk.WITHDRAW, "laptop"))
        .hasMessageContaining("is revoked and all nodes were notified");
    assertThat(Ledger.entries(ledger.lines())).containsExactly(new Ledger.Entry(laptop, true));
    isDiskFull = false;
    ledger.add(List.of());

    assertThat(stored.lines()).containsExactlyInAnyOrderElementsOf(ledger.lines());
  }

  @Test
  void issuesNoKeyThatItCannotNote() throws Exception {
    Token token = invite("osd");

    isDiskFull = true;
    assertThatThrownBy(() -> join(token)).isInstanceOf(IOException.class);
    isDiskFull = false;

    assertThat(bearer(join(token)).name()).isEqualTo("new");
  }
}
