import static org.apache.kafka.clients.consumer.AcknowledgeType.*;
import static org.apache.kafka.common.acl.AclOperation.*;

import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.*;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.errors.*;
import org.apache.kafka.common.resource.*;

/** The admin APIs, limits and ACLs of share groups. Each public method is a scenario. */
final class Administration extends Scenario {
    Administration(String name) {
        super(name);
    }

    public void aGroupIsListedAndDescribed() throws Exception {
        configure(name);
        createTopic(name, 4);
        List<Member> members = List.of(newMember("client.id=first"), newMember("client.id=second"));
        until("each member has two partitions", () -> {
            members.forEach(Member::poll);
            return listing().isPresent() && describe().members().stream()
                    .map(member -> member.assignment().topicPartitions().size()).toList().equals(List.of(2, 2));
        });
        var group = describe();
        expect(GroupState.STABLE, group.groupState());
        expect(List.of("first", "second"), group.members().stream().map(ShareMemberDescription::clientId).sorted().toList());
        expect(4L, group.members().stream().flatMap(member -> member.assignment().topicPartitions().stream()).distinct().count());
        expect(Optional.of(new GroupListing(name, Optional.of(GroupType.SHARE), "share", Optional.of(GroupState.STABLE))), listing());
        expect(false, admin.listGroups(ListGroupsOptions.forConsumerGroups()).all().get().stream().anyMatch(each -> each.groupId().equals(name)));
        members.forEach(Member::close);
        awaitEmptyGroup();
        expect(0, describe().members().size());
    }

    private Optional<GroupListing> listing() throws Exception {
        return admin.listGroups(ListGroupsOptions.forShareGroups()).all().get().stream().filter(each -> each.groupId().equals(name)).findAny();
    }

    public void theLagCountsUnfinishedRecords() throws Exception {
        begin();
        produce(10);
        Member member = newMember(6);
        expect("0-5", member.take());
        member.answer(record -> record.offset() == 0 ? RELEASE : record.offset() == 1 ? REJECT : ACCEPT);
        awaitLag(5);
        expect(0L, offsets().get(partition).startOffset());
    }

    public void onlyAnEmptyGroupCanBeChanged() throws Exception {
        begin();
        newMember().expectOnlyNewRecord(0);
        expectFailure(GroupNotEmptyException.class, () -> alterOffset(0));
        expectFailure(GroupNotEmptyException.class, this::deleteOffsets);
        expectFailure(GroupNotEmptyException.class, this::deleteGroup);
    }

    public void alteredOffsetsClearTheStatesAndCounts() throws Exception {
        acceptAllButTheLast();
        alterOffset(2);
        expect(2L, offsets().get(partition).startOffset());
        awaitLag(3);
        expect("2-4", deliveries(newMember().accept(3)));
    }

    public void alteringOffsetsCreatesAGroup() throws Exception {
        begin();
        produce(5);
        awaitMetadata();
        alterOffset(3);
        expect(GroupState.EMPTY, describe().groupState());
        expect("3-4", deliveries(newMember().accept(2)));
    }

    public void aGroupStartsAfreshAfterItsOffsetsAreDeleted() throws Exception {
        acceptAllButTheLast();
        deleteOffsets();
        expect(Map.of(), offsets());
        expectFailure(UnknownTopicOrPartitionException.class, this::deleteOffsets);
        expect("0-4", deliveries(newMember().accept(5)));
    }

    public void aDeletedGroupKeepsOnlyItsSettings() throws Exception {
        acceptAllButTheLast();
        deleteGroup();
        expect(Optional.empty(), listing());
        expect(Map.of(), offsets());
        expectFailure(GroupIdNotFoundException.class, this::describe);
        expectFailure(GroupIdNotFoundException.class, this::deleteGroup);
        expect("0-4", deliveries(newMember().accept(5)));
    }

    private void acceptAllButTheLast() throws Exception {
        begin();
        produce(5);
        try (Member member = newMember()) {
            expect("0-4", member.take());
            member.answer(record -> record.offset() == 4 ? RELEASE : ACCEPT);
        }
        awaitEmptyGroup();
    }

    public void anIdBelongsToOneTypeOfGroup() throws Exception {
        acceptAllButTheLast();
        expectFailure(GroupIdNotFoundException.class, () -> admin.describeConsumerGroups(List.of(name)).all().get());
        expect(Map.of(), admin.listConsumerGroupOffsets(name).partitionsToOffsetAndMetadata().get());
        admin.alterConsumerGroupOffsets(name + "-classic", Map.of(partition, new OffsetAndMetadata(1))).all().get();
        expectFailure(GroupIdNotFoundException.class, () -> admin.describeShareGroups(List.of(name + "-classic")).all().get());
        expectFailure(GroupIdNotFoundException.class, newMember("group.id=" + name + "-classic")::takeInShortPolls);
    }

    public void aFullGroupRefusesMembers() throws Exception {
        begin();
        produce(4);
        for (int index = 0; index < 3; index++) newMember(1).take();
        expectFailure(GroupMaxSizeReachedException.class, newMember(1)::takeInShortPolls);
    }

    public void invalidSettingsAreRefused() {
        for (String setting : List.of("share.record.lock.duration.ms=3600001", "share.delivery.count.limit=11",
                "share.partition.max.record.locks=4001", "share.session.timeout.ms=1000", "share.heartbeat.interval.ms=1",
                "share.auto.offset.reset=none", "share.isolation.level=other", "errors.deadletterqueue.topic.name=__letters")) {
            expectFailure(InvalidConfigurationException.class, () -> configure(name, setting));
        }
    }

    public void aMemberNeedsToReadTheGroupAndTheTopic() throws Exception {
        begin();
        produce(1);
        allow(DESCRIBE, READ);
        expectRefusedMember(GroupAuthorizationException.class);
        allow(READ, CREATE);
        expectRefusedMember(TopicAuthorizationException.class);
        allow(READ, DESCRIBE);
        expectRefusedMember(TopicAuthorizationException.class);
        allow(READ, READ);
        Member member = newMember();
        expect("0", member.take());
        allow(READ, DESCRIBE);
        expectFailure(TopicAuthorizationException.class, () -> member.answer(ACCEPT));
    }

    private void expectRefusedMember(Class<?> failure) {
        try (Member member = newMember()) {
            expectFailure(failure, member::takeInShortPolls);
        }
    }

    public void theAdminApisCheckAcls() throws Exception {
        acceptAllButTheLast();
        allow(ALTER_CONFIGS, READ);
        expectFailure(GroupAuthorizationException.class, this::describe);
        expectFailure(GroupAuthorizationException.class, this::offsets);
        allow(DESCRIBE, READ);
        var withOperations = new DescribeShareGroupsOptions().includeAuthorizedOperations(true);
        expect(Set.of(DESCRIBE), admin.describeShareGroups(List.of(name), withOperations).all().get().get(name).authorizedOperations());
        expectFailure(GroupAuthorizationException.class, () -> alterOffset(0));
        allow(READ, READ);
        alterOffset(0);
        expectFailure(GroupAuthorizationException.class, this::deleteOffsets);
        expectFailure(GroupAuthorizationException.class, this::deleteGroup);
        allow(ALL, CREATE);
        expect(Map.of(), offsets());
        allow(ALL, DESCRIBE);
        expect(Set.of(partition), offsets().keySet());
        expectFailure(TopicAuthorizationException.class, () -> alterOffset(0));
        expectFailure(TopicAuthorizationException.class, this::deleteOffsets);
        allow(DELETE, READ);
        deleteOffsets();
        deleteGroup();
    }

    /** Replaces the ACLs of the group and the topic. Resources without ACLs are open to everyone. */
    private void allow(AclOperation onGroup, AclOperation onTopic) throws Exception {
        var pattern = new ResourcePatternFilter(ResourceType.ANY, name, PatternType.LITERAL);
        admin.deleteAcls(List.of(new AclBindingFilter(pattern, AccessControlEntryFilter.ANY))).all().get();
        admin.createAcls(List.of(acl(ResourceType.GROUP, onGroup), acl(ResourceType.TOPIC, onTopic))).all().get();
        awaitMetadata();
    }

    private AclBinding acl(ResourceType type, AclOperation operation) {
        return new AclBinding(new ResourcePattern(type, name, PatternType.LITERAL),
                new AccessControlEntry("User:ANONYMOUS", "*", operation, AclPermissionType.ALLOW));
    }

    private void alterOffset(long offset) throws Exception {
        admin.alterShareGroupOffsets(name, Map.of(partition, offset)).partitionResult(partition).get();
    }

    private void deleteOffsets() throws Exception {
        admin.deleteShareGroupOffsets(name, Set.of(name)).topicResult(name).get();
    }

    private void deleteGroup() throws Exception {
        admin.deleteShareGroups(List.of(name)).all().get();
    }
}
