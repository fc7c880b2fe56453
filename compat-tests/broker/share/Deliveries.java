import static org.apache.kafka.clients.consumer.AcknowledgeType.*;

import java.util.*;
import java.util.concurrent.*;
import java.util.stream.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.errors.*;

/** Which records the members of a share group get. Each public method is a scenario. */
final class Deliveries extends Scenario {
    Deliveries(String name) {
        super(name);
    }

    public void aPollOrACommitAcceptsImplicitly() throws Exception {
        begin();
        Member member = newMember("share.acknowledgement.mode=implicit");
        Set<Long> confirmed = new TreeSet<>();
        member.consumer.setAcknowledgementCommitCallback((offsets, error) -> {
            if (error == null) offsets.values().forEach(confirmed::addAll);
        });
        produce(3);
        expect("0-2", member.take());
        until("the acceptance is confirmed", () -> !member.poll() && confirmed.equals(Set.of(0L, 1L, 2L)));
        produce(2);
        expect("3-4", member.take());
        member.commit();
        member.close();
        newMember().expectOnlyNewRecord(5);
    }

    public void onlyReleasedRecordsReturn() throws Exception {
        begin();
        produce(5);
        Member member = newMember();
        expect("0-4", member.take());
        member.answer(record -> List.of(ACCEPT, RELEASE, REJECT, RELEASE, ACCEPT).get((int) record.offset()));
        expect("1#2 3#2", deliveries(member.accept(2)));
        member.expectOnlyNewRecord(5);
        awaitLag(0);
    }

    public void aRenewedLockOutlastsItsDuration() throws Exception {
        begin("share.record.lock.duration.ms=6000");
        produce(1);
        Member member = newMember();
        expect("0", member.take());
        expect(Optional.of(6000), member.consumer.acquisitionLockTimeoutMs());
        for (long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(7); System.nanoTime() < end; Thread.sleep(300)) {
            // The next poll sends the renewal, and the client then returns the record again.
            member.consumer.acknowledge(member.held.get(0), RENEW);
            expect("0", member.takeInShortPolls());
        }
        member.answer(RENEW);
        expect("0", member.takeInShortPolls());
        member.answer(ACCEPT);
        member.expectOnlyNewRecord(1);
    }

    public void aGroupCanForbidRenewals() throws Exception {
        begin("share.renew.acknowledge.enable=false");
        produce(1);
        Member member = newMember();
        member.take();
        expectFailure(InvalidRecordStateException.class, () -> member.answer(RENEW));
    }

    public void anExpiredLockGoesToAnotherMember() throws Exception {
        begin("share.record.lock.duration.ms=1000");
        produce(3);
        Member slow = newMember();
        expect("0-2", slow.take());
        expect("0-2#2", newMember().take());
        expectFailure(InvalidRecordStateException.class, () -> slow.answer(ACCEPT));
    }

    public void aRecordEndsAtTheDeliveryLimit() throws Exception {
        begin("share.delivery.count.limit=3");
        produce(1);
        Member member = newMember();
        for (String expected : List.of("0", "0#2", "0#3")) {
            expect(expected, member.take());
            member.answer(RELEASE);
        }
        member.expectOnlyNewRecord(1);
    }

    public void recordsThatKeepFailingComeInSmallerPortions() throws Exception {
        begin();
        produce(8);
        Member member = newMember();
        List<String> portions = new ArrayList<>();
        for (int count = 0; count < 8 * 5; count += member.held.size()) {
            portions.add(member.take());
            member.answer(RELEASE);
        }
        expect("0-7, 0-7#2, 0-7#3, 0-3#4, 0#5, 1#5, 2#5, 3#5, 4-7#4, 4#5, 5#5, 6#5, 7#5", String.join(", ", portions));
        member.expectOnlyNewRecord(8);
    }

    public void anOpenRecordStopsThePartitionAtTheRecordLimit() throws Exception {
        begin("share.partition.max.record.locks=100");
        for (int batch = 0; batch < 3; batch++) produce(50);
        Member slow = newMember(1);
        expect("0", slow.take());
        Member fast = newMember();
        expect("1-99", deliveries(fast.accept(99)));
        fast.expectNothing();
        slow.answer(ACCEPT);
        expect("100-149", deliveries(fast.accept(50)));
    }

    public void theDefaultAcquireModeRoundsUpToWholeBatches() throws Exception {
        begin();
        produce(10);
        produce(10);
        expect("0-9", newMember("max.poll.records=3").take());
        expect("10-19", newMember("max.poll.records=3").take());
    }

    public void membersWithARecordLimitShareOneBatch() throws Exception {
        begin();
        produce(10);
        List<Member> members = List.of(newMember(4), newMember(4), newMember(4));
        for (int index = 0; index < 3; index++) expect(List.of("0-3", "4-7", "8-9").get(index), members.get(index).take());
        members.get(2).answer(ACCEPT);
        members.get(1).answer(RELEASE);
        members.get(0).answer(ACCEPT);
        expect("4-7#2", deliveries(members.get(0).accept(4)));
    }

    public void eachGroupGetsEachRecordOnce() throws Exception {
        List<String> groups = List.of(name, name + "-other");
        for (String group : groups) configure(group);
        createTopic(name, 3);
        Set<String> unread = ConcurrentHashMap.newKeySet();
        for (String codec : List.of("none", "gzip", "snappy", "lz4", "zstd")) {
            var records = IntStream.range(0, 150).mapToObj(index -> new ProducerRecord<>(name, index % 3, "key", codec + index)).toList();
            for (String group : groups) records.forEach(record -> unread.add(group + record.value()));
            try (var producer = newProducer("compression.type=" + codec, "batch.size=1000")) {
                send(producer, records);
            }
        }
        List<Callable<Void>> members = new ArrayList<>();
        for (String group : groups) {
            for (String mode : List.of("batch_optimized", "record_limit")) {
                Member member = newMember("group.id=" + group, "share.acquire.mode=" + mode, "max.poll.records=70");
                members.add(() -> {
                    until("all records are read", () -> {
                        while (member.poll()) {
                            for (var record : member.held) expect(true, unread.remove(group + record.value()));
                            member.answer(ACCEPT);
                        }
                        return unread.isEmpty();
                    });
                    return null;
                });
            }
        }
        for (var result : Executors.newCachedThreadPool().invokeAll(members)) result.get();
        awaitLag(0);
    }

    public void closingSendsAcknowledgementsAndReleasesTheRest() throws Exception {
        begin();
        produce(3);
        Member member = newMember();
        member.take();
        member.consumer.acknowledge(member.held.get(1), ACCEPT);
        member.close();
        expect("0#2 2#2", deliveries(newMember().accept(2)));
    }

    public void theRecordsOfAKilledProcessReturn() throws Exception {
        begin();
        produce(3);
        Process process = ShareScenarios.startHolder(name);
        try {
            expect("0-2", process.inputReader().readLine());
        } finally {
            process.destroyForcibly();
        }
        expect("0-2#2", deliveries(newMember().accept(3)));
    }

    public void aNewGroupStartsAtTheEnd() throws Exception {
        createTopic(name, 1);
        produce(3);
        Member member = newMember();
        until("the member gets a new record", () -> {
            produce(1);
            return member.poll();
        });
        expect(true, member.held.get(0).offset() >= 3);
    }

    public void aNewGroupCanStartAtAnAge() throws Exception {
        begin("share.auto.offset.reset=by_duration:PT1H");
        long now = System.currentTimeMillis();
        send(Stream.of(180, 120, 30, 0).map(minutes -> new ProducerRecord<>(name, 0, now - minutes * 60_000L, "key", "value")).toList());
        expect("2-3", deliveries(newMember().accept(2)));
    }

    public void theIsolationLevelDecidesAboutOpenAndAbortedRecords() throws Exception {
        configure(name + "-uncommitted");
        begin("share.isolation.level=read_committed");
        var producer = newProducer("transactional.id=" + name, "transaction.timeout.ms=600000");
        producer.initTransactions();
        for (String value : List.of("committed", "aborted", "open")) {
            producer.beginTransaction();
            send(producer, List.of(new ProducerRecord<>(name, value)));
            if (value.equals("committed")) producer.commitTransaction();
            if (value.equals("aborted")) producer.abortTransaction();
        }
        // A marker follows each transaction.
        expect("0 2 4", deliveries(newMember("group.id=" + name + "-uncommitted").accept(3)));
        Member member = newMember();
        expect("0", deliveries(member.accept(1)));
        member.expectNothing();
        producer.commitTransaction();
        expect("4", deliveries(member.accept(1)));
        until("the member has passed the last marker", () -> !member.poll() && offsets().get(partition).lag().equals(Optional.of(0L)));
    }

    public void compactedRecordsLeaveNoLag() throws Exception {
        configure(name);
        createTopic(name, 1, "cleanup.policy=compact", "segment.ms=60000", "min.cleanable.dirty.ratio=0");
        // Each batch is so much younger than the last one that it starts a segment.
        sendKeys(30, "a", "b");
        sendKeys(25, "c", "d", "e");
        Member member = newMember();
        member.take();
        member.close();
        sendKeys(20, "a", "b", "d");
        sendKeys(10, "f");
        List<Long> kept = List.of(2L, 4L, 5L, 6L, 7L, 8L);
        var reader = newReader(name);
        until("the log is compacted", () -> {
            reader.seekToBeginning(List.of());
            List<Long> offsets = new ArrayList<>();
            while (!offsets.contains(8L)) reader.poll(POLL).forEach(record -> offsets.add(record.offset()));
            return offsets.equals(kept);
        });
        Member next = newMember();
        expect(kept, next.accept(6).stream().map(ConsumerRecord::offset).sorted().toList());
        until("the group has no lag", () -> !next.poll() && offsets().get(partition).lag().equals(Optional.of(0L)));
    }

    private void sendKeys(int minutesAgo, String... keys) throws Exception {
        long time = System.currentTimeMillis() - minutesAgo * 60_000L;
        send(Stream.of(keys).map(key -> new ProducerRecord<>(name, 0, time, key, "value")).toList());
    }

    public void deletedRecordsAreSkipped() throws Exception {
        begin();
        produce(5);
        produce(5);
        Member member = newMember(2);
        expect("0-1", member.take());
        // If the log started inside a batch, Kafka would deliver the deleted records of that batch.
        admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(5))).all().get();
        member.answer(ACCEPT);
        expect("5-9", deliveries(member.accept(5)));
        member.expectOnlyNewRecord(10);
    }

    public void aRejectedRecordIsCopiedToTheDeadLetterTopic() throws Exception {
        Member member = beginWithDeadLetters("errors.deadletterqueue.copy.record.enable=true");
        member.answer(record -> record.offset() == 1 ? REJECT : ACCEPT);
        expectLetter("key value", "1", "Offset rejected by client.");
        member.expectOnlyNewRecord(2);
    }

    public void aRecordWithoutAttemptsLeftGetsADeadLetter() throws Exception {
        Member member = beginWithDeadLetters("share.delivery.count.limit=2");
        member.answer(record -> record.offset() == 1 ? RELEASE : ACCEPT);
        expect("1#2", member.take());
        member.answer(RELEASE);
        expectLetter("null null", "2", "Offset delivery count exceeded the threshold.");
        member.expectOnlyNewRecord(2);
    }

    private Member beginWithDeadLetters(String setting) throws Exception {
        createTopic("dlq." + name, 1, "errors.deadletterqueue.group.enable=true");
        begin("errors.deadletterqueue.topic.name=dlq." + name, setting);
        produce(2);
        Member member = newMember();
        expect("0-1", member.take());
        return member;
    }

    private void expectLetter(String keyAndValue, String count, String message) throws Exception {
        var reader = newReader("dlq." + name);
        List<ConsumerRecord<String, String>> letters = new ArrayList<>();
        until("there is a letter", () -> letters.addAll(reader.poll(POLL).records(new TopicPartition("dlq." + name, 0))));
        var letter = letters.get(0);
        expect(keyAndValue, letter.key() + " " + letter.value());
        var expected = Stream.of("topic=" + name, "partition=0", "offset=1", "group=" + name, "delivery.count=" + count, "message=" + message);
        expect(expected.map(header -> "__dlq.errors." + header).toList(),
                Stream.of(letter.headers().toArray()).map(header -> header.key() + "=" + new String(header.value())).toList());
    }

    public void aNewPartitionIsReadFromItsStart() throws Exception {
        begin();
        Member member = newMember();
        member.expectOnlyNewRecord(0);
        configure(name, "share.auto.offset.reset=latest");
        admin.createPartitions(Map.of(name, NewPartitions.increaseTo(2))).all().get();
        awaitLeaders(name, 2);
        produce(new TopicPartition(name, 1), 3);
        expect("0-2", deliveries(member.accept(3)));
    }

    public void aMemberCanChangeItsTopics() throws Exception {
        begin();
        createTopic(name + "-other", 1);
        Member member = newMember();
        member.expectOnlyNewRecord(0);
        produce(new TopicPartition(name + "-other", 0), 2);
        member.consumer.subscribe(List.of(name + "-other"));
        expect("0-1", deliveries(member.accept(2)));
    }

    public void aTopicWithTheNameOfADeletedOneStartsAfresh() throws Exception {
        begin();
        produce(5);
        try (Member member = newMember()) {
            member.accept(5);
        }
        admin.deleteTopics(List.of(name)).all().get();
        awaitMetadata();
        until("the group has no offsets", () -> offsets().isEmpty());
        createTopic(name, 1);
        send(newProducer(), List.of(new ProducerRecord<>(name, "value")));
        expect("0", deliveries(newMember().accept(1)));
    }
}
