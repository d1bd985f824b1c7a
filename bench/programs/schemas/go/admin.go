// Checks the administrative methods of the package sr.
package main

import (
	"errors"
	"log"
	"slices"

	"github.com/twmb/franz-go/pkg/sr"
)

func expect(holds bool, what string) {
	if !holds {
		log.Panic("unexpected result: " + what)
	}
}

func hasCode(err error, expected *sr.Error) bool {
	response := new(sr.ResponseError)
	return errors.As(err, &response) && response.ErrorCode == expected.Code
}

func admin() {
	subject := job.Topic + "-value"
	first, second, incompatible := schemaOf(job.Records[0]), schemaOf(job.Records[1]), schemaOf(job.Records[2])
	_, err := registry.SubjectVersions(ctx, subject)
	expect(hasCode(err, sr.ErrSubjectNotFound), "an unknown subject")
	created := must(registry.CreateSchema(ctx, subject, first))
	expect(must(registry.CheckCompatibility(ctx, subject, -1, second)).Is, "a compatible schema")
	expect(must(registry.CreateSchema(sr.WithParams(ctx, sr.Normalize), subject, second)).Version == 2, "the second version")
	verdict := must(registry.CheckCompatibility(sr.WithParams(ctx, sr.Verbose), subject, 2, incompatible))
	expect(!verdict.Is && len(verdict.Messages) > 0, "an incompatible schema")
	_, err = registry.CreateSchema(ctx, subject, incompatible)
	expect(hasCode(err, sr.ErrIncompatibleSchema), "the registration of an incompatible schema")
	checkQueries(created, first)
	checkSettings(subject)

	check(registry.DeleteSchema(ctx, subject, 1, sr.SoftDelete))
	expect(slices.Equal(must(registry.DeleteSubject(ctx, subject, sr.SoftDelete)), []int{2}), "the soft deletion")
	expect(slices.Equal(must(registry.DeleteSubject(ctx, subject, sr.HardDelete)), []int{1, 2}), "the permanent deletion")

	check(registry.SetMode(ctx, sr.ModeImport, subject)[0].Err)
	imported := must(registry.CreateSchemaWithIDAndVersion(ctx, subject, first, created.ID, 7))
	expect(imported.ID == created.ID && imported.Version == 7, "the import")
}

func checkQueries(created sr.SubjectSchema, schema sr.Schema) {
	subject, reference := created.Subject, schema.References[0]
	isCreated := func(each sr.SubjectSchema) bool { return each.Subject == subject && each.ID == created.ID }
	expect(slices.Contains(must(registry.Subjects(ctx)), subject), "the subjects")
	expect(slices.Contains(must(registry.SubjectsByID(ctx, created.ID)), subject), "the subjects of an id")
	expect(slices.Contains(must(registry.SupportedTypes(ctx)), job.SchemaType), "the types")
	expect(len(must(registry.Schemas(ctx, subject))) == 2, "the versions")
	expect(isCreated(must(registry.LookupSchema(ctx, subject, schema))), "the lookup")
	expect(slices.ContainsFunc(must(registry.AllSchemas(ctx)), isCreated), "all schemas")
	expect(slices.ContainsFunc(must(registry.SchemaReferences(ctx, reference.Subject, reference.Version)), isCreated), "the referrers")
	expect(must(registry.SchemaTextByID(ctx, created.ID)) == created.Schema.Schema, "the text")
	expect(must(registry.SchemaIDsByGUID(ctx, created.GUID))[0].ID == created.ID, "the ids of a GUID")
}

func checkSettings(subject string) {
	check(registry.SetCompatibility(ctx, sr.SetCompatibility{Level: sr.CompatFull}, subject)[0].Err)
	expect(registry.Compatibility(ctx, subject)[0].Level == sr.CompatFull, "the subject's level")
	check(registry.ResetCompatibility(ctx, subject)[0].Err)
	expect(registry.Compatibility(ctx)[0].Level == sr.CompatBackward, "the global level")
	check(registry.SetMode(ctx, sr.ModeReadOnly, subject)[0].Err)
	expect(registry.Mode(ctx, subject)[0].Mode == sr.ModeReadOnly, "the subject's mode")
	expect(hasCode(registry.DeleteSchema(ctx, subject, 1, sr.SoftDelete), sr.ErrOperationNotPermitted), "a read-only subject")
	check(registry.ResetMode(ctx, subject)[0].Err)
}
