/** The pages and dialogs that use the schema registry. They are built into a script that is loaded on first use. */
export { ProduceRecord } from '../actions/record-actions.tsx'
export { SchemaPage, SubjectPage } from './schemas/subject.tsx'
export { Subjects, TopicSubjects } from './schemas/subjects.tsx'
