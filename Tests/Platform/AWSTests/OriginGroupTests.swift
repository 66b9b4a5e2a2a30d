import AWS
import Testing

struct OriginGroupTests {
    private static let distribution = """
        <Distribution><DistributionConfig><Origins><Items>
        <Origin><Id>e</Id><DomainName>east.example</DomainName></Origin>
        <Origin><Id>w</Id><DomainName>west.example</DomainName></Origin>
        <Origin><Id>api</Id><DomainName>api.example</DomainName></Origin>
        </Items></Origins><OriginGroups><Items><OriginGroup><Id>both</Id><FailoverCriteria><StatusCodes><Items>
        <StatusCode>500</StatusCode><StatusCode>502</StatusCode><StatusCode>503</StatusCode><StatusCode>504</StatusCode>
        </Items></StatusCodes></FailoverCriteria><Members><Items>
        <OriginGroupMember><OriginId>e</OriginId></OriginGroupMember><OriginGroupMember><OriginId>w</OriginId></OriginGroupMember>
        </Items></Members></OriginGroup></Items></OriginGroups>
        <DefaultCacheBehavior><TargetOriginId>both</TargetOriginId></DefaultCacheBehavior><CacheBehaviors><Items>
        <CacheBehavior><PathPattern>/v1/*</PathPattern><TargetOriginId>api</TargetOriginId></CacheBehavior>
        </Items></CacheBehaviors></DistributionConfig></Distribution>
        """

    @Test(arguments: [
        ("east", "East", "no defect"), ("OriginId>both", "OriginId>e", "for the path *"),
        ("OriginId>api", "OriginId>e", "for the path /v1/*"), ("OriginId>w", "OriginId>api", "for the path *"),
        ("503", "404", "on 503"), ("OriginId>both", "OriginId>api", "uses none"),
    ])
    func everyPathToEitherOriginMustFailOver(old: String, new: String, expected: String) throws {
        let response = Array(Self.distribution.replacing(old, with: new).utf8)
        let state = try CloudFrontDistribution("E1", near: "us-east-1").state(in: response)
        #expect((state.failoverDefect(between: ["east.example", "west.example"]) ?? "no defect").contains(expected))
    }
}
