package io.troupe.gateway.delegation;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.DirectoryCookies;
import io.troupe.actors.volume.DirectoryPage;
import java.util.List;
import org.junit.jupiter.api.Test;

final class CachedDirectoryListingTest {
  @Test
  void aListingDoesNotGuessTheCookieOfANameWhoseHashIsTaken() {
    Name name = Name.of("new");
    FileTime time = FileTime.EPOCH;
    Attributes file =
        new Attributes(3, FileType.REGULAR.bits(), 1, 0, 0, 0, 0, 0, time, time, time);
    DirectoryEntry sameHash =
        new DirectoryEntry(Name.of("old"), DirectoryCookies.first(name), file);
    CachedDirectoryListing listing = new CachedDirectoryListing(1, 1, 0);
    listing.add(new DirectoryPage(List.of(sameHash), 1, true));

    assertThat(listing.applyOwnChange(Name.of("other"), true)).isTrue();
    assertThat(listing.applyOwnChange(name, true)).isFalse();
  }
}
